package import Backup

/// An entry line of a backup: an export line that describes a permanent entry.
package struct BackupEntry: Sendable {
    package let id: EntryID
    package let entry: TransferEntry

    package init(line: [UInt8]) throws(TransferEntry.ParseError) {
        let entry = try TransferEntry(line: line)
        let (field, names) = entry.identity
        guard entry.lease == .never, let kind = EntryID.Kind(rawValue: field), let name = names.first else {
            throw .expected("a permanent entry, not a leased entry or a session")
        }
        id = EntryID(kind, name: name, instance: names.dropFirst().first ?? [])
        self.entry = entry
    }
}
