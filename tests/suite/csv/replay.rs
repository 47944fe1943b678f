//! The dead letter of a batch, with both brokers.

use trunkline::endpoint::topology::Topology;
use trunkline::format::csv::{Batches, Columns, Labels, Reader};
use trunkline::message::Limits;
use trunkline::runtime::{Bus, Settings};

use crate::broker::{message, queue, soon, to_queue, unique};
use crate::runtime::{Names, brokers, header, plan, take};

const ROUTE: &str = "
from: { amqp: { queue: IN } }
steps:
  - read_csv: { ragged: false, steps: [to: { amqp: { routing_key: OUT } }] }
";

#[tokio::test(flavor = "multi_thread")]
async fn replay_through_a_corrected_route_sends_only_the_failed_row() {
    let (reader, limits) = (Reader::new(Columns::default()), Limits::default());
    let table = reader.open(&b"a;b\n1;x\n2;x\n3;x\n4;x\n\n5\n6;x\n"[..], Labels::default()).expect("opens");
    let second = Batches::new(table, 3, &limits).nth(1).expect("has two").expect("is valid");
    let mut batch = message("m", &second.text);
    batch.properties.content_type = Some(second.content_type.into());
    for (client, adapter) in brokers().await {
        let names = Names { source: unique("in"), target: unique("out"), other: unique("other") };
        let queues = vec![queue(&names.target, &[])];
        client.declare(&Topology { queues, ..Topology::default() }).await.expect("declared");
        let sink = client.sink().await.expect("a publisher");
        let bus = Bus::start([plan(&names, ROUTE)], adapter.clone(), Settings::default());
        soon("ready", bus.ready()).await;
        sink.send(&to_queue(&names.source), batch.clone()).await.expect("confirmed");
        let mut dead = client.source(&format!("{}.dlq", names.source), 10).await.expect("a consumer");
        let letter = take(&mut *dead, 1).await.remove(0).message;
        let reason = header(&letter, "trunkline-failure-reason");
        assert!(reason.starts_with("line 7: expected 2 cells, found 1; set `ragged: true`"), "{reason}");
        assert_eq!(soon("drained", bus.shutdown()).await, 0);

        let bus = Bus::start([plan(&names, &ROUTE.replace("false", "true"))], adapter, Settings::default());
        sink.send(&to_queue(&names.source), letter).await.expect("confirmed");
        let mut out = client.source(&names.target, 100).await.expect("a consumer");
        let mut sent = take(&mut *out, 3).await;
        assert_eq!(soon("drained", bus.shutdown()).await, 0);
        sink.send(&to_queue(&names.target), message("end", "end")).await.expect("confirmed");
        sent.extend(take(&mut *out, 1).await);
        let ids: Vec<_> = sent.iter().filter_map(|one| one.message.properties.message_id.as_deref()).collect();
        assert_eq!(ids, ["m.1", "m.3", "m.2", "end"]);
    }
}
