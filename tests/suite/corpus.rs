//! Libraries of business documents with several namespaces: a small one of our own, and UBL 2.1.

use std::path::{Path, PathBuf};

use trunkline::config::Sources;
use trunkline::config::settings::Directories;
use trunkline::contract::Files;

/// Schemas in `xsd/` and samples in `xml/`, with at least the root elements `Order` and `Invoice`.
pub(crate) struct Corpus {
    folder: PathBuf,
    /// The name of a contract, with `{}` for its root element.
    contract: &'static str,
}

impl Corpus {
    pub(crate) fn own() -> Self {
        Self { folder: Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cases/trade"), contract: "documents/{}#{}" }
    }

    pub(crate) fn ubl() -> Self {
        let folder = std::env::var_os("TRUNKLINE_TEST_UBL").expect("TRUNKLINE_TEST_UBL is set");
        Self { folder: folder.into(), contract: "maindoc/UBL-{}-2.1#{}" }
    }

    pub(crate) fn contract(&self, root: &str) -> String {
        self.contract.replace("{}", root)
    }

    pub(crate) fn schemas(&self) -> Files {
        let directories = Directories { schemas: "xsd".to_owned(), ..Directories::default() };
        Sources::read(&self.folder, &directories, &mut Vec::new()).schemas
    }

    /// Returns the name and the text of each sample whose name contains `part`, sorted by name.
    pub(crate) fn samples(&self, part: &str) -> Vec<(String, String)> {
        let folder = self.folder.join("xml");
        let names = std::fs::read_dir(&folder).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
        let read = |name: String| (name.clone(), std::fs::read_to_string(folder.join(name)).unwrap());
        let mut samples: Vec<_> = names.filter(|name| name.contains(part)).map(read).collect();
        assert!(!samples.is_empty(), "no sample `{part}` in {}", folder.display());
        samples.sort();
        samples
    }
}

/// Defines a test for each corpus from a function that takes a [`Corpus`].
macro_rules! test_each_corpus {
    ($test:ident) => {
        mod $test {
            use crate::corpus::Corpus;

            #[test]
            fn own_corpus() {
                super::$test(&Corpus::own());
            }

            #[test]
            #[ignore = "needs UBL 2.1: run `make corpora`"]
            fn ubl_corpus() {
                super::$test(&Corpus::ubl());
            }
        }
    };
}
pub(crate) use test_each_corpus;
