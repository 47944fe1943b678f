//! `trunkline init`: creates the project of `examples/starter`, which is embedded in the program.

use std::path::Path;

use super::{Exit, files, output};

macro_rules! starter_files {
    ($($path:literal),* $(,)?) => {
        &[$(($path, include_str!(concat!("../../examples/starter/", $path)))),*]
    };
}

/// Path and text of each file.
const FILES: &[(&str, &str)] = starter_files![
    "trunkline.yaml",
    "schemas/shop.json",
    "schemas/crm.xsd",
    "transforms/shop-to-crm.yaml",
    "routes/inquiry.yaml",
    "routes/inquiry.test.yaml",
    "routes/simulated-crm.yaml",
    "message.json",
];

const NEXT_STEPS: &str = "
  trunkline check
  trunkline test
  trunkline run --embedded

While the bus runs, send it a message from a second terminal in the same folder:

  trunkline send --embedded inquiry message.json

Without `--embedded`, both commands use the RabbitMQ that `trunkline.yaml` names.";

pub(super) fn run(dir: &Path) -> Result<Exit, Exit> {
    let project: Vec<_> = FILES.iter().map(|&(path, text)| (dir.join(path), text.to_owned())).collect();
    let paths = || project.iter().map(|(path, _)| path);
    files::refuse_existing(paths(), "run `trunkline init NEW-FOLDER`, or add to this project with `trunkline new`")?;
    files::write_new(&project)?;
    let end = output::data(&paths().map(|path| format!("{}\n", path.display())).collect::<String>());
    let place = if dir == Path::new(".") { String::new() } else { format!(" in `{}`", dir.display()) };
    output::say(&format!("\nThe project converts inquiries from JSON to XML. Try it{place}:\n{NEXT_STEPS}"));
    Ok(end)
}
