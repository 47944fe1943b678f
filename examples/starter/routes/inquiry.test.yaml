- name: an inquiry reaches the CRM as XML
  send: { json_file: ../message.json }
  expect:
    sent:
      crm.inquiries:
        xml: |
          <Inquiry xmlns="urn:crm" source="web">
            <Customer>00742</Customer>
            <Topic>shelves</Topic>
            <Budget>1200.50</Budget>
          </Inquiry>

- name: an inquiry without topics becomes a dead letter
  send: { json: { customer: "00742", topics: [] } }
  expect:
    outcome: dead_lettered
    failure: { stage: receive, type: contract }
