package import RegistryStore

/// Decides what expires with the etcd v2 directory of a scoped token.
extension Registry {
    /// Whether an entry below the SkyDNS prefix belongs to one of a scope's services.
    package func belongs(_ entry: Entry, to scope: TokenScope) -> Bool {
        entry.isVisibleInstance ? scope.includes(entry) : belongs(key: entry.key, in: entry.namespace, to: scope)
    }

    /// The same for a key whose value names no service.
    package func belongs(key: [UInt8], in tenant: Namespace, to scope: TokenScope) -> Bool {
        names(ofKey: key, in: tenant).map { scope.includes(service: $0.service) } ?? false
    }

    /// The same for the keys directly below a directory.
    package func belongs(directory path: [UInt8], in tenant: Namespace, to scope: TokenScope) -> Bool {
        belongs(key: path + "/x1".utf8, in: tenant, to: scope)
    }
}
