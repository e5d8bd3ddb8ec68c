/// Identifies an entry across namespaces.
package struct EntryKey: Hashable, Comparable, Sendable {
    package let namespace: Namespace
    package let key: [UInt8]

    package init(_ namespace: Namespace, _ key: [UInt8]) {
        self.namespace = namespace
        self.key = key
    }

    init(_ entry: Entry) { self.init(entry.namespace, entry.key) }

    package static func < (a: EntryKey, b: EntryKey) -> Bool {
        a.namespace == b.namespace ? ByteOrder.compare(a.key, b.key) < 0 : a.namespace < b.namespace
    }
}
