/// Looks up registered names. Use it inside an epoch or under the view's lock.
package struct RegisteredNames: Sendable {
    let table: NameTable
    package let derivedNames: DerivedNames

    /// Prepares a name for insertion into the tree. Thread-safe.
    func make(_ name: [UInt8]) -> NewName {
        NewName(name, hash: table.hash(name), kind: derivedNames.kind(of: name))
    }

    /// Returns the node for a name, whether exact or derived.
    package func node(of name: [UInt8]) -> NameNode? { table.find(name).flatMap { $0.isPlaceholder ? nil : $0 } }

    /// Returns the node that has exactly this name, ignoring derived names.
    package func exactNode(of name: [UInt8]) -> NameNode? { node(of: name).flatMap { $0.isDerived ? nil : $0 } }

    /// Whether `name` resolves to the same tree node as `exactNode`.
    private func pointsAt(_ name: [UInt8], to exactNode: NameNode) -> Bool {
        node(of: name)?.number == exactNode.number
    }

    /// Returns a host name that resolves to the node of a tree name, or nil if there is none.
    func hostName(of name: [UInt8]) -> [UInt8]? {
        let kind = derivedNames.kind(of: name)
        guard kind != .host else { return name }
        guard let exactNode = exactNode(of: name) else { return nil }
        if let host = derivedNames.host(name), pointsAt(host, to: exactNode) { return kind == .uppercase ? name : host }
        if let fallbackName = derivedNames.fallbackName(name), pointsAt(fallbackName, to: exactNode) {
            return fallbackName
        }
        return derivedNames.isQueryable(name) ? name : nil
    }

    /// Returns the name that clients query for a tree name: its DNS label form if that resolves to the node, or else
    /// its host name.
    func plainName(of name: [UInt8]) -> [UInt8]? {
        if derivedNames.kind(of: name) == .host { return name }
        if let plain = derivedNames.plain(name), let exactNode = exactNode(of: name), pointsAt(plain, to: exactNode) {
            return plain
        }
        return hostName(of: name)
    }

    /// The first label of `plainName`.
    func plainLabel(of name: [UInt8]) -> [UInt8]? {
        plainName(of: name).flatMap { TreeName.labels(of: $0).first.map(Array.init) }
    }
}

/// A name with its hash and kind, prepared for insertion into the tree.
struct NewName: Sendable {
    /// The name followed by the zero padding needed for comparison.
    let bytes: [UInt8]
    let hash: UInt64
    let kind: DerivedNames.Kind

    private static let slack = [UInt8](repeating: 0, count: NameNode.slack)

    init(_ name: [UInt8], hash: UInt64, kind: DerivedNames.Kind) {
        bytes = name + Self.slack
        self.hash = hash
        self.kind = kind
    }

    /// The length of the name without padding.
    var length: Int { bytes.count - NameNode.slack }
    var name: [UInt8] { Array(bytes[..<length]) }
}
