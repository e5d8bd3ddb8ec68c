import Basics

/// The provenance of an entry from a discovery source: the source, and the *witnesses* that see the instance there.
/// Stored in `InstanceAttributes.origin` as, for example, `files@node1,node2`.
///
/// If each node watches its own source, a witness is a node name. If all nodes watch the same source, it is one name
/// that they share. The entry remains until its last witness withdraws.
package struct SourceOrigin: Hashable, Sendable {
    /// The name of the source, such as `files` or `docker`.
    package let source: String
    /// The witnesses, most recently added first.
    package let witnesses: [String]

    /// The metadata field that marks an instance as copied from another registry, and names that registry's kind.
    /// Mirroring skips such instances; otherwise two registries that mirror each other would never drop them.
    package static let mirrorMark = "regdns-mirror"

    package init(source: String, witnesses: [String]) {
        self.source = source
        self.witnesses = witnesses
    }

    /// Parses an origin string. Fails if the entry did not come from a source.
    package init?(_ origin: String) {
        guard let mark = origin.utf8.firstIndex(of: Self.mark) else { return nil }
        source = String(origin[..<mark])
        let names = origin.utf8[origin.utf8.index(after: mark)...].split(separator: Self.comma)
        witnesses = names.map { KeyLayout.decode($0) }
        guard !source.isEmpty, !witnesses.isEmpty, Set(witnesses).count == witnesses.count else { return nil }
    }

    /// A cheap pre-check that runs on every write. If it returns false, the origin is not a source's.
    package static func mayBe(_ origin: String) -> Bool { origin.utf8.contains(mark) }

    package var text: String { Self.text(source, witnesses) }

    /// The `CatalogIndex` key for each witness.
    var owners: [String] { witnesses.map { Self.text(source, [$0]) } }

    static func text(_ source: String, _ witnesses: [String]) -> String {
        let names = witnesses.map { PercentText.encode($0.utf8, where: PercentText.isUnreserved) }
        return source + "@" + String(decoding: Array(names.joined(separator: [comma])), as: UTF8.self)
    }

    private static let mark = UInt8(ascii: "@")
    private static let comma = UInt8(ascii: ",")
}

extension Entry {
    /// Nil where `isFromSource` is false.
    package var sourceOrigin: SourceOrigin? { isFromSource ? instance.flatMap { SourceOrigin($0.origin) } : nil }
}

extension InstanceAttributes {
    var isFromSource: Bool { SourceOrigin.mayBe(origin) && SourceOrigin(origin) != nil }
}
