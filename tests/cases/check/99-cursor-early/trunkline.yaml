store: { path: state/store.redb }
