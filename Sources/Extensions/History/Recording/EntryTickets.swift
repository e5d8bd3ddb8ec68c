import RegistryStore

/// Issues and verifies the tickets with which several requests form one entry.
///
/// A ticket is the entry's ID with a keyed hash, so the node stores nothing, and no client can add its changes to
/// another's entry. It is valid only in its namespace, and until the process exits.
struct EntryTickets: Sendable {
    static let lifetimeMilliseconds: Int64 = 3_600_000

    let key: KeyedHash.Key

    func ticket(for id: HistoryID, in namespace: Namespace) -> String {
        var hash = KeyedHash(key)
        hash.append(UInt64(bitPattern: id.number))
        hash.append(namespace.tenant)
        return "\(id).\(String(hash.value(), radix: 16))"
    }

    /// Returns nil if this process has not issued the ticket, or if it has expired.
    func entry(of text: String, in namespace: Namespace, now: Int64) -> HistoryID? {
        guard let id = HistoryID(String(text.prefix { $0 != "." })), text == ticket(for: id, in: namespace),
            now - id.unixMilliseconds < Self.lifetimeMilliseconds
        else { return nil }
        return id
    }
}
