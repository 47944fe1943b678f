//! The target `file`.

use std::fs::File;
use std::io::Write;
use std::time::{Duration, SystemTime};

use flate2::Compression;
use flate2::write::GzEncoder;

use crate::broker::{message, to_queue, until};
use crate::daemon::metric;
use crate::runtime::header;

use super::stage::Stage;

const ROUTE: &str = "from: { amqp: { queue: r } }\nsteps: [to: { file: { folder: outbox, name: .name } }]\n";

fn named(name: &str) -> String {
    serde_json::json!({ "name": name }).to_string()
}

#[tokio::test(flavor = "multi_thread")]
async fn name_cannot_leave_the_folder() {
    let stage = Stage::with(ROUTE, "").await;
    let _daemon = stage.start().await;
    let absolute = stage.path("escaped").display().to_string();
    let names = ["../escaped", &absolute, "..", ".", "", ".hidden", "a/b", "a\\b", "a\0b", "a\nb", &"ü".repeat(128)];
    stage.publish(&names.map(named)).await;
    let mut letters = stage.queue("r.dlq").await;
    for _ in names {
        assert!(header(&letters.next().await, "trunkline-failure-reason").contains("cannot be the name of a file"));
    }
    let ordinary = ["Müller & Söhne (1).json", "a..b", &"x".repeat(255)];
    stage.publish(&ordinary.map(named)).await;
    assert_eq!(stage.until_files("outbox", 3).await.keys().collect::<Vec<_>>(), ordinary);
    assert!(!stage.path("escaped").exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn same_bytes_succeed_and_a_link_is_not_followed() {
    let stage = Stage::with(ROUTE, "").await;
    stage.write("secret", named("link"));
    std::os::unix::fs::symlink(stage.path("secret"), stage.path("outbox/link")).unwrap();
    let daemon = stage.start().await;
    stage.publish(&[vec![named("same"); 20], vec![named("link")]].concat()).await;
    let letter = stage.queue("r.dlq").await.next().await;
    assert!(header(&letter, "trunkline-failure-reason").contains("link` exists with other content"));
    let delivered = async || metric(&daemon.get("/metrics").await.1, "trunkline_route_completed_total", &["delivered"]);
    until("all deliveries", async || delivered().await == 20.0).await;
    assert_eq!(stage.files("outbox").into_iter().collect::<Vec<_>>(), [("same".to_owned(), named("same"))]);
}

#[tokio::test(flavor = "multi_thread")]
async fn file_has_the_plain_body_of_a_compressed_and_stored_message() {
    let route = ROUTE.replace("steps: [", "steps: [claim_check: { above: 1B }, ");
    let stage = Stage::with(&route, "store: { path: store.redb }").await;
    let _daemon = stage.start().await;
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(named("plain").as_bytes()).unwrap();
    let mut compressed = message("m", "");
    compressed.body = encoder.finish().unwrap().into();
    compressed.properties.content_encoding = Some("gzip".into());
    stage.session.sink().await.unwrap().send(&to_queue(&"r".into()), compressed).await.unwrap();
    assert_eq!(stage.until_files("outbox", 1).await["plain"], named("plain"));
}

#[tokio::test(flavor = "multi_thread")]
async fn only_old_unfinished_files_of_the_bus_are_removed() {
    let stage = Stage::with(ROUTE, "").await;
    for (name, hours) in [(".trunkline-old.part", 2), (".trunkline-new.part", 0), (".other.part", 2)] {
        let file = File::create(stage.path("outbox").join(name)).unwrap();
        file.set_modified(SystemTime::now() - Duration::from_secs(hours * 3600)).unwrap();
    }
    let _daemon = stage.start().await;
    stage.publish(&[named("a")]).await;
    stage.until_files("outbox", 2).await;
    assert_eq!(stage.files("outbox").keys().collect::<Vec<_>>(), [".other.part", ".trunkline-new.part", "a"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn missing_folder_opens_the_breaker_until_a_reload_moves_it() {
    let route = format!("{ROUTE}on_error: {{ breaker: {{ failures: 1, pause: 100ms }} }}");
    let stage = Stage::with(&route, "file: { root: unmounted }").await;
    let daemon = stage.start().await;
    stage.publish(&[named("a")]).await;
    let report = daemon.reports("an open breaker", |report| report["routes"][0]["breakers"].is_array()).await;
    assert_eq!(report["routes"][0]["breakers"][0]["endpoint"], "file outbox");
    stage.reload(&daemon, "trunkline.yaml", "").await;
    stage.until_files("outbox", 1).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn file_has_the_result_of_its_mapping() {
    let to = r#"{ file: { folder: outbox, name: '"\(.n).json"' }, request: { map: '[.n]' } }"#;
    let stage = Stage::with(&format!("from: {{ amqp: {{ queue: r }} }}\nsteps: [to: {to}]"), "").await;
    let _daemon = stage.start().await;
    stage.publish(&[r#"{"n":1}"#.to_owned()]).await;
    assert_eq!(stage.until_files("outbox", 1).await["1.json"], "[1]");
}
