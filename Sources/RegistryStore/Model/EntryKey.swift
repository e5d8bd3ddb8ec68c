/// Identifies an entry across namespaces.
package struct EntryKey: Hashable, Sendable {
    package let namespace: Namespace
    package let key: [UInt8]

    package init(_ namespace: Namespace, _ key: [UInt8]) {
        self.namespace = namespace
        self.key = key
    }

    init(_ entry: Entry) { self.init(entry.namespace, entry.key) }
}
