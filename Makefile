# All commands of the project. The scripts are in scripts/.

.PHONY: bench chaos chaos-cluster chaos-files chaos-requests chaos-streams chaos-webhooks conformance \
  corpora deb demo hostile-clients install interop jq-differential rabbitmq4 record-release schemathesis test

# Build the program and install it with shell completions: for the current user, or below PREFIX.
install:
	@scripts/install

# Build a Debian package.
deb:
	@scripts/deb

# Build the program, and run the demo on the embedded broker. With options: make demo BROKER=rabbitmq ARGS=--stay
demo:
	@scripts/demo $(ARGS)

# Compare the bus with a bare relay and the shovel, and measure the engine. Takes ten minutes; best on an idle machine.
bench:
	@scripts/bench

# Download RabbitMQ 4 without installing it, to run the tests with it: see docs/reference/rabbitmq.md.
rabbitmq4:
	@scripts/rabbitmq4

# Inject faults into the bus and the broker under load, and verify every message: make chaos ARGS="--seed 7 --messages
# 100000"
chaos:
	@scripts/chaos $(ARGS)

# Run the fault campaign with three nodes and two instances of the bus.
chaos-cluster:
	@scripts/chaos --cluster $(ARGS)

# Run the fault campaign with 100,000 signed webhooks: no accepted webhook may be lost.
chaos-webhooks:
	@scripts/chaos --webhooks $(ARGS)

# Run the fault campaign with 20,000 repeated HTTP requests and failovers of Redis: none may take effect twice.
chaos-requests:
	@cargo test --release --quiet --test chaos -- request-campaign $(ARGS)

# Move 5,000 files through two instances under 30 kills, and compare CSV files of 10,000 and 100,000 rows.
chaos-files:
	@trap 'scripts/rabbitmq stop files' EXIT; eval "$$(scripts/rabbitmq start files | scripts/exports)" && \
	  cargo test --workspace --quiet --test suite -- --ignored --nocapture --test-threads 1 endpoints::file_campaign

# Send 10,000 events to 50 conversations through two instances, under 24 kills of the bus, the broker and Redis.
chaos-streams:
	@cargo test --workspace --quiet --test suite -- --ignored --nocapture push::campaign

# Record the state that a release leaves behind, for the upgrade tests: make record-release RELEASE=v0.1.0
# PROGRAM=target/dist/trunkline
record-release:
	@trap 'scripts/rabbitmq stop record' EXIT; eval "$$(scripts/rabbitmq start record | scripts/exports)" && \
	  TRUNKLINE_TEST_RELEASE="$(RELEASE)" TRUNKLINE_TEST_PROGRAM="$$(realpath "$(PROGRAM)")" \
	  cargo test --workspace --quiet --test suite -- --ignored upgrade::recorder

# Test the HTTP gateway with requests that schemathesis generates from its OpenAPI document: make schemathesis
# ARGS="--max-examples 1000"
schemathesis:
	@scripts/schemathesis $(ARGS)

# Test the HTTP gateway with 10,000 idle connections, bodies of a gigabyte and other hostile requests.
hostile-clients:
	@eval "$$(scripts/rabbitmq start main | scripts/exports)" && TRUNKLINE_TEST_CONNECTIONS=10000 \
	  cargo test --workspace --quiet --test suite -- gateway::hostile

# Test client libraries with the bus and RabbitMQ: make interop ARGS="pika kombu"
interop:
	@scripts/interop $(ARGS)

# Test with the schemas and samples of OASIS UBL 2.1, in a folder that has xsd/ and xml/: make corpora UBL=../UBL-2.1
corpora:
	@test -d "$(UBL)/xsd" || { echo "set UBL to the folder of UBL 2.1, which has xsd/ and xml/" >&2; exit 2; }
	@TRUNKLINE_TEST_UBL="$$(realpath "$(UBL)")" cargo test --workspace --lib --test suite -- --ignored ubl_

# Run the JSON Schema Test Suite and the XML Conformance Test Suite of the W3C: make conformance
# JSON_SCHEMA=../JSON-Schema-Test-Suite XMLCONF=../xmlconf
conformance:
	@test -d "$(JSON_SCHEMA)/tests" -a -d "$(XMLCONF)/xmltest" || \
	  { echo "set JSON_SCHEMA and XMLCONF to the folders of the two suites" >&2; exit 2; }
	@TRUNKLINE_TEST_JSON_SCHEMA="$$(realpath "$(JSON_SCHEMA)")" TRUNKLINE_TEST_XMLCONF="$$(realpath "$(XMLCONF)")" \
	  cargo test --workspace --test suite -- --ignored --nocapture vendors::corpora

# Compare mappings with jq 1.8, for 10,000 generated programs: make jq-differential JQ=/usr/local/bin/jq
JQ ?= jq
jq-differential:
	@"$(JQ)" --version | grep -q '^jq-1\.8' || { echo "set JQ to the program jq in version 1.8" >&2; exit 2; }
	@TRUNKLINE_TEST_JQ="$(JQ)" cargo test --workspace --lib -- --ignored lang::tests::jq

# Install and start the required tools, then check format, lints and docs, and run the tests. INTEROP=1 adds
# the tests of `make interop`.
test:
	@scripts/test
