/// Helpers for wire-format names as the tree stores them, with letter case preserved.
///
/// Keys keep their case and may contain bytes that are invalid in host names, so the tree compares bytes and query
/// names are lowercased first. Names with labels longer than 63 bytes are internal (`TreeLabel`) and must not be
/// lowercased or written to a response.
package enum TreeName {
    package static let root: [UInt8] = [0]
    package static let maxBytes = 255

    /// Builds a name from labels, leaf first. Returns nil if a label is empty, or if a label or the name is too long.
    package static func make(labels: [[UInt8]]) -> [UInt8]? {
        var name: [UInt8] = []
        for label in labels {
            guard (1...63).contains(label.count) else { return nil }
            name.append(UInt8(label.count))
            name.append(contentsOf: label)
        }
        name.append(0)
        return name.count <= maxBytes ? name : nil
    }

    /// Prepends `labels` to an existing name. Returns nil if the result is invalid.
    package static func make(labels: [[UInt8]], under parent: [UInt8]) -> [UInt8]? {
        let count = labels.reduce(parent.count) { $0 + 1 + $1.count }
        guard count <= maxBytes, labels.allSatisfy({ (1...63).contains($0.count) }) else { return nil }
        return join(labels, under: parent)
    }

    /// Prepends internal tree labels (`TreeLabel`), which may be up to 255 bytes long.
    package static func join(_ labels: [[UInt8]], under parent: [UInt8]) -> [UInt8] {
        var name: [UInt8] = []
        name.reserveCapacity(labels.reduce(parent.count) { $0 + 1 + $1.count })
        for label in labels {
            name.append(UInt8(truncatingIfNeeded: label.count))
            name.append(contentsOf: label)
        }
        name.append(contentsOf: parent)
        return name
    }

    /// The name without its first label; nil for the root.
    package static func parent(of name: [UInt8]) -> [UInt8]? {
        guard let first = name.first, first != 0, 1 + Int(first) < name.count else { return nil }
        return Array(name[(1 + Int(first))...])
    }

    /// Labels, leaf first.
    package static func labels(of name: [UInt8]) -> [ArraySlice<UInt8>] {
        var labels: [ArraySlice<UInt8>] = []
        var position = 0
        while position < name.count, name[position] != 0, position + 1 + Int(name[position]) <= name.count {
            labels.append(name[(position + 1)..<(position + 1 + Int(name[position]))])
            position += 1 + Int(name[position])
        }
        return labels
    }

    package static func labelCount(_ name: [UInt8]) -> Int {
        var count = 0
        var position = 0
        while position < name.count, name[position] != 0 {
            count += 1
            position += 1 + Int(name[position])
        }
        return count
    }

    /// Whether `name` is `ancestor` or below it. Both in the same letter case.
    package static func isSubdomain(_ name: [UInt8], of ancestor: [UInt8]) -> Bool {
        var position = 0
        while position < name.count {
            let left = name.count - position
            if left == ancestor.count { return name[position...].elementsEqual(ancestor) }
            if left < ancestor.count || name[position] == 0 { return false }
            position += 1 + Int(name[position])
        }
        return false
    }

    /// Lowercases the ASCII letters of a name.
    package static func folded(_ name: [UInt8]) -> [UInt8] { name.map { (65...90).contains($0) ? $0 | 0x20 : $0 } }

    /// Whether the last label is numeric, which indicates a mistyped address such as 127.0.0.257.
    package static func endsInNumber(_ name: [UInt8]) -> Bool {
        labels(of: name).last?.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) } ?? false
    }

    /// Drops `count` labels from the left, like SkyDNS's `targetstrip`. Returns the name unchanged if no label would
    /// remain.
    static func stripped(_ name: [UInt8], _ count: Int) -> [UInt8] {
        guard count > 0, count < labelCount(name) else { return name }
        var position = 0
        for _ in 0..<count { position += 1 + Int(name[position]) }
        return Array(name[position...])
    }

    /// Parses a host name as SkyDNS does: optional trailing dot, case preserved, no escapes. Returns nil if it is not a
    /// valid name.
    package static func make(text: String) -> [UInt8]? {
        var bytes = Array(text.utf8)
        if bytes.last == UInt8(ascii: ".") { bytes.removeLast() }
        if bytes.isEmpty { return root }
        return make(labels: bytes.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false).map(Array.init))
    }

    /// The label `*` with its length byte.
    package static let wildcardLabel: [UInt8] = [1, UInt8(ascii: "*")]

    /// Whether any label of a name is `*`.
    package static func hasWildcardLabel(_ name: [UInt8]) -> Bool {
        name.contains(UInt8(ascii: "*")) && labels(of: name).contains { $0.elementsEqual("*".utf8) }
    }
}
