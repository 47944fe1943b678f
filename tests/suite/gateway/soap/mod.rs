//! Routes as SOAP services, and SOAP with libraries that we did not write.

mod peers;
mod service;

use super::bus::Gateway;

const DEPOT: &str = include_str!("../../../peers/depot.wsdl");

/// Starts a bus with these routes. Their contracts are in `depot`.
async fn start(settings: &str, routes: &[(&str, &str)]) -> Gateway {
    let stock = "from: depot#GetStock\nto: depot#Stock\nmap: '{ Stock: { Count: (.GetStock.Sku | length) } }'";
    let settings = format!("http: {{ listeners: {{ main: {{ listen: 127.0.0.1:0 }} }}, {settings} }}");
    let files = [("trunkline.yaml", &*settings), ("schemas/depot.wsdl", DEPOT), ("transforms/stock.yaml", stock)];
    Gateway::start(&[&files, routes].concat()).await
}

/// The operations of the service `/depot`. The second has no response.
const SERVICE: [(&str, &str); 2] = [
    (
        "routes/stock.yaml",
        r#"
from: { http: { path: /depot, callers: anyone, soap: { headers: ['depot#Session'] } } }
accepts: depot#GetStock
steps:
  - to: { amqp: { routing_key: out } }
  - transform: stock
reply: { contract: 'depot#Stock' }
"#,
    ),
    (
        "routes/reserve.yaml",
        "
from: { http: { path: /depot, callers: anyone, soap: { operation: reserve } } }
accepts: depot#Reserve
steps: [to: { amqp: { routing_key: participant } }]
",
    ),
];
