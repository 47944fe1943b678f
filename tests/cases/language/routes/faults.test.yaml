- name: a declared fault is an error reply
  send: { xml: <Ask/> }
  participants:
    api:
      status: 500
      reply:
        xml: <s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body><s:Fault><faultcode>s:Server</faultcode><faultstring>no such order</faultstring><detail><e:UnknownOrder xmlns:e="urn:e"/></detail></s:Fault></s:Body></s:Envelope>
  expect: { outcome: rejected, reply: { headers: { trunkline-error: "SOAP fault: no such order" } } }

- name: a part of the code takes its branch
  send: { xml: <Ask/> }
  participants:
    api:
      status: 500
      reply:
        xml: <s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body><s:Fault><faultcode>s:Client.Locked</faultcode><faultstring>no such order</faultstring></s:Fault></s:Body></s:Envelope>
  expect: { reply: { json: Client.Locked } }

- name: another fault is a failure
  send: { xml: <Ask/> }
  participants:
    api:
      status: 500
      reply:
        xml: <s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body><s:Fault><faultcode>s:Client</faultcode><faultstring>no such order</faultstring></s:Fault></s:Body></s:Envelope>
  expect: { outcome: dead_lettered }
