/// The entries of all namespaces at one revision. It shares its storage with the registry, so it is cheap to take and
/// can be read while writes continue.
package struct RegistrySnapshot: Sendable {
    package let revision: Int64
    fileprivate let trees: [Namespace: OrderedTree<KeyOrder>]

    /// The namespaces of every kind that have entries, in byte order.
    package var namespaces: [Namespace] { trees.keys.sorted() }

    /// Returns a namespace's entries in key order.
    package func entries(in namespace: Namespace) -> [Entry] { trees[namespace]?.elements ?? [] }

    /// Returns the entries of a range in key order.
    package func entries(in namespace: Namespace, range: KeyRange) -> [Entry] {
        trees[namespace]?.range(range.lower, range.upper, limit: .max, revision: revision).entries ?? []
    }

    package func entry(namespace: Namespace, key: [UInt8]) -> Entry? { trees[namespace]?.find(key) }
}

extension Registry {
    /// Takes a snapshot in O(number of namespaces).
    package func snapshot() -> RegistrySnapshot {
        locked { RegistrySnapshot(revision: $0.core.revision, trees: $0.core.namespaces.mapValues { $0.byKey }) }
    }
}
