import RegistryStore

/// A key together with its namespace.
struct StoreKey: Hashable, Comparable {
    let namespace: Namespace
    let bytes: [UInt8]

    init(_ bytes: [UInt8], in namespace: Namespace = .default) {
        self.namespace = namespace
        self.bytes = bytes
    }

    static func < (a: StoreKey, b: StoreKey) -> Bool {
        a.namespace == b.namespace ? a.bytes.lexicographicallyPrecedes(b.bytes) : a.namespace < b.namespace
    }
}

extension Registry {
    func entry(_ key: StoreKey) -> Entry? { entry(namespace: key.namespace, key: key.bytes) }

    func operation(_ key: StoreKey) -> RemoteOperation? { operation(namespace: key.namespace, key: key.bytes) }
}
