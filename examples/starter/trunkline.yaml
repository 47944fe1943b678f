# The environment can set every value, for example TRUNKLINE__BROKER__URL.
broker:
  url: amqp://guest:guest@127.0.0.1:5672/%2f
