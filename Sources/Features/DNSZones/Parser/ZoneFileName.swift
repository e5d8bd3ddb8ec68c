package import DNSWire

/// The meaning of a file's name under the BIND conventions `NAME.zone`, `db.NAME` and `NAME.db`.
package enum ZoneFileName: Hashable, Sendable {
    /// The file is named after a zone. `db.NAME.zone` can also mean the zone `db.NAME` (`second`), if another file
    /// holds `NAME`.
    case zone(OwnerName, second: OwnerName?)
    /// A zone file whose name does not identify the zone, such as `db.192.168.1`.
    case ambiguous
    /// A backup or temporary file from an editor, a package manager or a server.
    case copy
    /// Not a zone file name.
    case other

    /// Classifies a file name or path, ignoring letter case.
    package init(_ file: String) {
        let name = file.split(separator: "/").last.map { $0.lowercased() } ?? ""
        let ending = Self.endings.first { name.hasSuffix($0) }
        let base = name.dropLast(ending?.count ?? 0)
        let isPrefixed = base.hasPrefix(Self.prefix)
        if Self.isCopy(name) {
            self = .copy
        } else if ending == nil && !isPrefixed {
            self = .other
        } else if let zone = Self.zone(isPrefixed ? base.dropFirst(Self.prefix.count) : base) {
            self = .zone(zone, second: isPrefixed && ending != nil ? Self.zone(base) : nil)
        } else {
            self = .ambiguous
        }
    }

    private static let prefix = "db."
    private static let endings = [".zone", ".db"]
    /// The extensions of backup and temporary files. None is a top-level domain.
    private static let copyEndings: Set<Substring> = [
        "bak", "backup", "old", "orig", "rej", "swp", "swo", "tmp", "disabled", "jnl", "jbk", "signed", "raw",
        "dpkg-old", "dpkg-new", "dpkg-dist", "dpkg-tmp", "dpkg-bak", "ucf-old", "ucf-new", "ucf-dist", "rpmsave",
        "rpmnew", "rpmorig",
    ]

    /// Parses a zone name. Returns nil if it is invalid or all numbers, like `192.168.1`.
    private static func zone(_ name: Substring) -> OwnerName? {
        name.split(separator: ".").allSatisfy(isNumber) ? nil : try? OwnerName(String(name))
    }

    private static func isCopy(_ name: String) -> Bool {
        if name.hasPrefix(".") || name.hasPrefix("#") || name.hasSuffix("~") { return true }
        let parts = name.split(separator: ".")
        guard let last = parts.last else { return false }
        // `db.example.test.1` is a numbered backup, but `db.192.168.1` is a reverse zone.
        return copyEndings.contains(last) || (isNumber(last) && !parts.dropFirst().allSatisfy(isNumber))
    }

    private static func isNumber(_ part: Substring) -> Bool { part.utf8.allSatisfy { (0x30...0x39).contains($0) } }
}
