//! The routes of one listener by path and method.

use std::collections::BTreeMap;
use std::sync::Arc;

use matchit::Router;
use percent_encoding::percent_decode_str;

use crate::endpoint::settings::Method;
use crate::route::Plan;
use crate::route::plan::door::Door;

use super::soap::Service;

/// The routes of one listener.
#[derive(Default)]
pub(super) struct Table {
    paths: Router<Vec<Arc<Plan>>>,
    services: BTreeMap<String, Arc<Service>>,
}

/// The result of a search.
pub(super) enum Found<'t> {
    /// A route, with the values of its path.
    Route {
        plan: &'t Arc<Plan>,
        door: &'t Door,
        values: Vec<(String, Vec<u8>)>,
    },
    /// The path has only these methods.
    OtherMethods(String),
    Nothing,
}

impl Table {
    /// Creates the table of a listener. The compiler has refused paths that exclude each other.
    pub(super) fn new(listener: &str, plans: &[Arc<Plan>]) -> Self {
        let mut by_path: BTreeMap<&str, Vec<Arc<Plan>>> = BTreeMap::new();
        for plan in plans {
            if let Some(door) = plan.door().filter(|door| door.listener == listener) {
                by_path.entry(&door.path).or_default().push(Arc::clone(plan));
            }
        }
        let (mut paths, mut services) = (Router::new(), BTreeMap::new());
        for (path, plans) in by_path {
            services.extend(Service::of(path, &plans).map(|service| (path.to_owned(), Arc::new(service))));
            let _conflict = paths.insert(path, plans);
        }
        Self { paths, services }
    }

    /// Returns the SOAP service at the path of a request.
    pub(super) fn service(&self, path: &str) -> Option<&Arc<Service>> {
        if self.services.is_empty() {
            return None;
        }
        self.services.get(&self.paths.at(path).ok()?.value.first()?.door()?.path)
    }

    /// Finds the route of a request. No path is normalized.
    pub(super) fn find(&self, method: &http::Method, path: &str) -> Found<'_> {
        let Ok(matched) = self.paths.at(path) else { return Found::Nothing };
        let with_doors = || matched.value.iter().filter_map(|plan| Some((plan, plan.door()?)));
        // The server omits the body of a response to `HEAD`.
        let methods =
            |door: &Door| [door.method.name()].into_iter().chain((door.method == Method::Get).then_some("HEAD"));
        let Some((plan, door)) = with_doors().find(|(_, door)| methods(door).any(|name| name == method.as_str()))
        else {
            let methods: Vec<&str> = with_doors().flat_map(|(_, door)| methods(door)).collect();
            return Found::OtherMethods(methods.join(", "));
        };
        let decode = |value: &str| percent_decode_str(value).collect();
        let values = matched.params.iter().map(|(name, value)| (name.to_owned(), decode(value))).collect();
        Found::Route { plan, door, values }
    }
}
