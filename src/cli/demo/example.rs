//! The shipped example, embedded in the binary, so that the demo needs no folder.

use std::path::Path;

use crate::config::http::Http;
use crate::config::{Environment, Settings, Sources};
use crate::diagnostic::{Diagnostic, SourceFile};

macro_rules! file {
    ($path:literal) => {
        ($path, include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/", $path)))
    };
}
/// The folder of the chat, a project that builds on the example integration.
const CHAT: &str = "examples/chat/";
/// The name of the HTTP listener.
pub const LISTENER: &str = "main";

/// Returns the HTTP settings. The environment can override them.
pub fn http(environment: &Environment, with_chat: bool) -> Result<Http, Vec<Diagnostic>> {
    let read = |(path, text): (&str, &str), environment: &Environment| {
        Settings::read(&SourceFile::new(path, text), environment, Path::new(".")).map(|settings| settings.http)
    };
    let mut http = read(file!("trunkline.yaml"), environment)?;
    if with_chat {
        let chat = read(file!("examples/chat/trunkline.yaml"), &Environment::default())?;
        http.callers.extend(chat.callers);
        http.streams.extend(chat.streams);
    }
    Ok(http)
}

/// Returns the files in the form in which a project's folder is read.
pub fn sources(with_chat: bool) -> Sources {
    let mut sources = Sources::default();
    for (path, text) in FILES.iter().chain(if with_chat { CHAT_FILES } else { &[] }) {
        let file = SourceFile::new(*path, *text);
        match path.trim_start_matches(CHAT).split_once('/') {
            Some(("routes", below)) => drop(sources.routes.insert(below.trim_end_matches(".yaml").to_owned(), file)),
            Some(("transforms", below)) => {
                drop(sources.transforms.insert(below.trim_end_matches(".yaml").to_owned(), file));
            }
            Some((_, below)) => drop(sources.schemas.insert(below.into(), file)),
            None => {}
        }
    }
    sources
}

/// Path and text of each file of the example integration.
const FILES: &[(&str, &str)] = &[
    file!("routes/chat/inventory.yaml"),
    file!("routes/chat/order-status.yaml"),
    file!("routes/chat/price.yaml"),
    file!("routes/crm/lead-capture.yaml"),
    file!("routes/erp/shipment-notice.yaml"),
    file!("routes/shop/new-order.yaml"),
    file!("transforms/chat/inventory-from-erp.yaml"),
    file!("transforms/chat/inventory-to-erp.yaml"),
    file!("transforms/chat/order-status-from-erp.yaml"),
    file!("transforms/chat/order-status-to-erp.yaml"),
    file!("transforms/chat/price-from-erp.yaml"),
    file!("transforms/chat/price-to-erp.yaml"),
    file!("transforms/crm/lead.yaml"),
    file!("transforms/erp/shipment-to-chat.yaml"),
    file!("transforms/shop/order-to-erp.yaml"),
    file!("schemas/chat/common.json"),
    file!("schemas/chat/inventory-reply.json"),
    file!("schemas/chat/inventory-request.json"),
    file!("schemas/chat/lead.json"),
    file!("schemas/chat/notification.json"),
    file!("schemas/chat/order-status-reply.json"),
    file!("schemas/chat/order-status-request.json"),
    file!("schemas/chat/price-reply.json"),
    file!("schemas/chat/price-request.json"),
    file!("schemas/crm/lead.json"),
    file!("schemas/erp/common.xsd"),
    file!("schemas/erp/inventory.xsd"),
    file!("schemas/erp/order-status.xsd"),
    file!("schemas/erp/order.xsd"),
    file!("schemas/erp/price.xsd"),
    file!("schemas/erp/shipment.xsd"),
    file!("schemas/shop/order-event.json"),
];

/// Path and text of each file of the chat.
const CHAT_FILES: &[(&str, &str)] = &[
    file!("examples/chat/routes/web/notices.yaml"),
    file!("examples/chat/routes/web/turn.yaml"),
    file!("examples/chat/schemas/web/message.json"),
    file!("examples/chat/schemas/web/reply.json"),
];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    fn walk(root: &Path, folder: &str, found: &mut BTreeSet<String>) {
        for entry in std::fs::read_dir(root.join(folder)).expect("the folder is there") {
            let entry = entry.expect("is readable");
            let path = format!("{folder}/{}", entry.file_name().to_string_lossy());
            if entry.path().is_dir() {
                walk(root, &path, found);
            } else if !path.ends_with(".test.yaml") {
                found.insert(path);
            }
        }
    }

    #[test]
    fn holds_every_file_of_the_example() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        let mut found = BTreeSet::new();
        for folder in ["routes", "transforms", "schemas"] {
            walk(root, folder, &mut found);
        }
        for folder in ["routes", "schemas"] {
            walk(root, &format!("{}{folder}", super::CHAT), &mut found);
        }
        let held: BTreeSet<String> =
            super::FILES.iter().chain(super::CHAT_FILES).map(|(path, _)| (*path).to_owned()).collect();
        assert_eq!(held, found);
    }
}
