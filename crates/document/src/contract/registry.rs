//! Lookup of contracts by their references.

use std::collections::{BTreeSet, HashMap};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use crate::diagnostic::{Diagnostic, Severity, codes};

use super::catalog::{Catalog, Kind};
use super::contract::Contract;
use super::file::is_plain;
use super::json::{JsonSchema, Source, Sources, Validators, diagnose, is_fatal};
use super::reference::{Target, target};
use super::resolve::ResolveError;
use super::xml::XmlContract;
use super::xsd::{Closure, Schema};
use super::{Files, Locations, plan, root};

/// A loaded schema file, or the errors that prevented loading it.
type Loaded = Result<Arc<Schema>, Vec<Diagnostic>>;

/// The contracts of a project. Each contract is compiled when it is first resolved.
pub struct Registry {
    catalog: Arc<Catalog>,
    sources: OnceLock<Arc<Sources>>,
    validators: Validators,
    schemas: Mutex<HashMap<String, Loaded>>,
    contracts: Mutex<HashMap<String, Arc<Contract>>>,
}

impl Registry {
    /// Creates a registry of the contracts in these files.
    pub fn new(files: Files) -> Self {
        Self::with_locations(files, Locations::new())
    }

    /// Creates a registry in which some of the files stand for URLs.
    pub fn with_locations(files: Files, locations: Locations) -> Self {
        Self {
            catalog: Arc::new(Catalog::new(files, locations)),
            sources: OnceLock::new(),
            validators: Validators::default(),
            schemas: Mutex::default(),
            contracts: Mutex::default(),
        }
    }

    /// Returns the contract of a reference, such as `chat/order#/$defs/line`. Equal references return the same
    /// contract.
    pub fn resolve(&self, reference: &str) -> Result<Arc<Contract>, ResolveError> {
        let known = lock(&self.contracts).get(reference).cloned();
        if let Some(contract) = known {
            return Ok(contract);
        }
        let contract = Arc::new(self.compile(reference, target(&self.catalog, reference)?)?);
        Ok(lock(&self.contracts).entry(reference.to_owned()).or_insert(contract).clone())
    }

    /// Returns the names of all contracts: the file paths without their extensions, unless another file has that name.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.catalog.contracts().map(|path| self.catalog.name(path))
    }

    /// Returns the path of the file that a reference names, below the folder of schemas.
    pub fn path_of<'a>(&'a self, reference: &'a str) -> Option<&'a str> {
        target(&self.catalog, reference).ok().map(|target| target.path)
    }

    /// Returns the roots that a reference to this contract can name: global elements of an XSD or a WSDL, `/$defs/…` of
    /// a JSON Schema, or the pointers of the schemas in an OpenAPI file.
    pub fn roots(&self, name: &str) -> Result<Vec<String>, ResolveError> {
        let Target { path, .. } = target(&self.catalog, name)?;
        if Kind::of(path) == Kind::Json {
            let source = self.source(name, path, "")?;
            return Ok(source.description.as_ref().map_or_else(|| source.definitions(), |all| all.schemas().to_vec()));
        }
        let schema = self.schema(name, path)?;
        Ok(schema.roots().iter().map(|one| root::name_of(&schema, one)).collect())
    }

    /// Compiles every file, including unused ones, and returns all errors and warnings.
    pub fn check(&self) -> Vec<Diagnostic> {
        self.check_with(Severity::Error)
    }

    /// Checks like [`Registry::check`], but errors in WSDL and OpenAPI files are only warnings. They are still errors
    /// for a contract that needs the broken part.
    pub fn check_leniently(&self) -> Vec<Diagnostic> {
        self.check_with(Severity::Warning)
    }

    /// `of_descriptions` is the highest severity for the files that describe whole services.
    fn check_with(&self, of_descriptions: Severity) -> Vec<Diagnostic> {
        let mut found = Vec::new();
        let mut add = |diagnostics: Vec<Diagnostic>, is_description: bool| {
            let highest = if is_description { of_descriptions } else { Severity::Error };
            found.extend(diagnostics.into_iter().map(|one| Diagnostic { severity: one.severity.min(highest), ..one }));
        };
        let sources = self.sources();
        let descriptions = || sources.iter().filter_map(|(_, source)| source.description.as_ref());
        let parts: BTreeSet<&str> = descriptions().flat_map(|description| description.parts()).collect();
        for path in self.catalog.contracts().filter(|path| Kind::of(path) == Kind::Json) {
            match sources.source(path).and_then(|source| source.description.as_ref()) {
                Some(description) => add(description.diagnostics().cloned().collect(), true),
                None if parts.contains(path) => {}
                None => {
                    add(
                        self.json(path, path, "").err().map(|error| error.diagnostics).unwrap_or_default(),
                        !is_plain(path),
                    );
                    add(diagnose(sources, path, ""), !is_plain(path));
                }
            }
        }
        for (path, is_description) in self.entries() {
            // A schema that was never resolved is dropped after loading: a folder can contain many schemas that the
            // project does not use.
            let known = lock(&self.schemas).get(path).cloned();
            let loaded = known.unwrap_or_else(|| Schema::load(&self.catalog, path).map(Arc::new));
            add(loaded.err().unwrap_or_default(), is_description);
        }
        found.sort_by(|a, b| (&a.file.path, a.span.start, a.code).cmp(&(&b.file.path, b.span.start, b.code)));
        found.dedup();
        found
    }

    fn compile(&self, reference: &str, Target { path, root }: Target<'_>) -> Result<Contract, ResolveError> {
        if Kind::of(path) == Kind::Json {
            return self.json(reference, path, root).map(|schema| Contract::json(reference, schema));
        }
        let schema = self.schema(reference, path)?;
        let root = root::element(&schema, root)?;
        let unsupported = |error: plan::Error| {
            let file = self.catalog.files().get(path);
            let diagnostic = |file| Diagnostic::error(codes::CONTRACT_UNSUPPORTED, file, 0..0, error.to_string());
            ResolveError::files(reference, file.map(diagnostic).into_iter().collect())
        };
        XmlContract::compile(schema, root).map(|contract| Contract::xml(reference, contract)).map_err(unsupported)
    }

    fn json(&self, reference: &str, path: &str, at: &str) -> Result<JsonSchema, ResolveError> {
        let description = self.sources().source(path).and_then(|source| source.description.as_ref());
        let at = &description.map_or_else(|| at.to_owned(), |description| description.followed(at));
        let source = self.source(reference, path, at)?;
        root::pointer(source, path, at)?;
        let compiled = self.validators.compile(self.sources(), (path, source), at);
        compiled.map_err(|diagnostic| ResolveError::files(reference, vec![diagnostic]))
    }

    /// Returns the parsed file of a JSON Schema, if neither the schema at `at` nor those that it refers to have errors.
    fn source(&self, reference: &str, path: &str, at: &str) -> Result<&Source, ResolveError> {
        let diagnostics = diagnose(self.sources(), path, at);
        match self.sources().source(path) {
            Some(source) if !is_fatal(&diagnostics) => Ok(source),
            _ => Err(ResolveError::files(reference, diagnostics)),
        }
    }

    pub(super) fn catalog(&self) -> &Catalog {
        &self.catalog
    }

    pub(super) fn sources(&self) -> &Arc<Sources> {
        self.sources.get_or_init(|| Arc::new(Sources::new(&self.catalog)))
    }

    fn schema(&self, reference: &str, path: &str) -> Result<Arc<Schema>, ResolveError> {
        // The lock is held while loading, so that a file is never compiled twice at the same time.
        let mut schemas = lock(&self.schemas);
        let loaded = schemas.entry(path.to_owned()).or_insert_with(|| Schema::load(&self.catalog, path).map(Arc::new));
        loaded.clone().map_err(|diagnostics| ResolveError::files(reference, diagnostics))
    }

    /// Returns the XSDs and WSDLs that no other file includes or imports, and whether each describes a service. Of
    /// files that only include each other, returns the first.
    fn entries(&self) -> Vec<(&str, bool)> {
        let files = self.catalog.files_of(Kind::Xml);
        let mut closures: Vec<_> = files.map(|(path, _)| (&**path, Closure::of(&self.catalog, path).paths())).collect();
        // A file reaches more than any file that it refers to, unless they refer to each other.
        closures.sort_by_key(|(_, paths)| std::cmp::Reverse(paths.len()));
        let (mut reached, mut entries) = (BTreeSet::new(), Vec::new());
        for (path, paths) in closures {
            if !reached.contains(path) {
                let is_wsdl = self.catalog.survey(path).is_some_and(|(_, _, survey)| survey.is_wsdl());
                entries.push((path, is_wsdl || !is_plain(path)));
                reached.extend(paths);
            }
        }
        entries
    }
}

impl fmt::Debug for Registry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Registry").field("files", &self.catalog.files().keys()).finish_non_exhaustive()
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
