import RegistryStore

/// Converts the service names, IDs and tags from the HTTP APIs to tree labels.
///
/// A name is normally used unchanged, like the parts of a key, so that a service has the same node however it was
/// registered. Two kinds are *marked*: names that are too long, and those that differ from a valid label only by
/// uppercase letters (their SRV targets are lowercase, while an etcd key's keep their case). A marked label is the DNS
/// label followed by the original, padded to more than 63 bytes so that it cannot collide with a query or a key.
package enum TreeLabel {
    /// Separates the DNS label from the original. It never occurs in a label.
    private static let separator: UInt8 = 0
    /// The padding byte. It never occurs in UTF-8.
    private static let filler: UInt8 = 0xff
    /// Longer originals are replaced by their digest, because a label's length must fit in one byte.
    private static let maxOriginalLength = 190

    package static func make(_ original: String) -> [UInt8] {
        let text = Array(original.utf8)
        if KeyLayout.isLabel(text[...]) { return text }
        var label = KeyLayout.dnsLabel(utf8: text)
        if label == text || text.count <= 63 && label != TreeName.folded(text) { return text }
        label.append(separator)
        label += text.count <= maxOriginalLength ? text : Array(SHA256.hex(text, digits: 64).utf8)
        while label.count <= 63 { label.append(filler) }
        return label
    }

    static func isMarked(_ label: ArraySlice<UInt8>) -> Bool { label.count > 63 }

    /// Returns the original text of a label for display, or its digest if it was very long.
    package static func original(_ label: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        guard isMarked(label) else { return label }
        return label.drop { $0 != separator }.dropFirst().prefix { $0 != filler }
    }

    /// Returns the DNS label for a tree label.
    package static func plain(_ label: ArraySlice<UInt8>) -> [UInt8] {
        if isMarked(label) { return Array(label[..<(label.firstIndex(of: separator) ?? label.endIndex)]) }
        return KeyLayout.isLabel(label) ? Array(label) : KeyLayout.dnsLabel(utf8: Array(label))
    }

    /// Returns the DNS label without Punycode (IDNA A-labels): `gr-e` for `größe`.
    package static func ascii(_ label: ArraySlice<UInt8>) -> [UInt8] {
        isMarked(label) ? plain(label) : KeyLayout.asciiLabel(TreeName.folded(Array(label)))
    }

    /// Returns the label in host name form: letters, digits and inner hyphens (RFC 1123 section 2.1).
    package static func host(_ label: ArraySlice<UInt8>) -> [UInt8] {
        var host: [UInt8] = []
        let plain: [UInt8] = plain(label)
        appendHost(ofPlain: plain.span, to: &host)
        return host
    }

    /// Appends the host name form of a label that `plain` returned.
    static func appendHost(ofPlain label: Span<UInt8>, to name: inout [UInt8]) {
        func isHyphen(_ byte: UInt8) -> Bool { byte == UInt8(ascii: "-") || byte == UInt8(ascii: "_") }
        var (start, end): (Int, Int) = (0, label.count)
        while start < end, isHyphen(label[start]) { start += 1 }
        while start < end, isHyphen(label[end - 1]) { end -= 1 }
        guard start < end else { return name.append(UInt8(ascii: "x")) }
        name.append(addingCapacity: end - start) { name in
            for index in start..<end { name.append(isHyphen(label[index]) ? UInt8(ascii: "-") : label[index]) }
        }
    }
}

/// Matches service names against one tree label. Results are memoized, because most members of a name share a service.
package struct ServiceLabel {
    private let label: ArraySlice<UInt8>
    private var known: [[UInt8]: Bool] = [:]

    /// Uses the first label of `name`. Returns nil for the root.
    package init?(_ name: [UInt8]) {
        guard let label = TreeName.labels(of: name).first else { return nil }
        self.label = label
    }

    /// Whether this is the tree label of `service`.
    package mutating func isOf(_ service: String) -> Bool {
        guard TreeLabel.isMarked(label) else { return label.elementsEqual(service.utf8) }
        let original = Array(service.utf8)
        if let isOf = known[original] { return isOf }
        let isOf = label.elementsEqual(TreeLabel.make(service))
        known[original] = isOf
        return isOf
    }
}

/// Derives queryable names and host names from tree names that are not valid as such.
package struct DerivedNames {
    /// The domains, whose own labels are never changed.
    let domains: Domains

    package enum Kind {
        /// A valid host name.
        case host
        /// A valid host name with uppercase letters, which a lowercased query cannot match.
        case uppercase
        case other
    }

    /// Returns the end offset of the labels that may be changed. Outside all domains, the zone depends on files that
    /// can change, so the top two labels are always left alone.
    private func end(_ name: [UInt8]) -> Int {
        if let end = domains.domainOffset(name) { return end }
        return name.count - TreeName.labels(of: name).suffix(2).reduce(1) { $0 + 1 + $1.count }
    }

    package func kind(of name: [UInt8]) -> Kind {
        let end = end(name)
        var kind = Kind.host
        var start = 0
        while start < end {
            let next = start + 1 + Int(name[start])
            // A label takes at most 64 bytes, including its length byte.
            guard next <= end, next - start <= 64, name[start + 1] != UInt8(ascii: "-"),
                name[next - 1] != UInt8(ascii: "-")
            else { return .other }
            for octet in name[(start + 1)..<next] {
                switch octet {
                case 0x61...0x7a, 0x30...0x39, UInt8(ascii: "-"): break
                case 0x41...0x5a: kind = .uppercase
                default: return .other
                }
            }
            start = next
        }
        return kind
    }

    /// Whether a query can match a tree name: it has no marked labels and no uppercase letters.
    func isQueryable(_ name: [UInt8]) -> Bool {
        TreeName.labels(of: name).allSatisfy { label in
            !TreeLabel.isMarked(label) && !label.contains { (0x41...0x5a).contains($0) }
        }
    }

    /// Returns the name with DNS labels in place of the originals, or nil if it is too long.
    package func plain(_ name: [UInt8]) -> [UInt8]? { changed(name, TreeLabel.plain) }

    /// Returns the name for clients without A-label support. Nil if the name is ASCII already or a label would have no
    /// characters left.
    func ascii(_ name: [UInt8]) -> [UInt8]? {
        guard name.contains(where: { $0 >= 0x80 }), let ascii = changed(name, TreeLabel.ascii) else { return nil }
        return TreeName.labels(of: ascii).contains { $0.elementsEqual("-".utf8) } ? nil : ascii
    }

    /// Returns the name in host name form, or nil if it is too long.
    func host(_ name: [UInt8]) -> [UInt8]? { changed(name, TreeLabel.host) }

    /// The names derived from a name. If several nodes claim the same name, the lowest rank wins: the DNS labels of
    /// original names (0), the lower-case form of an etcd key (1), the host name (2), the form without A-labels (3).
    func claimed(by name: [UInt8]) -> [(rank: UInt8, name: [UInt8])] { claimed(by: name, forms(of: name)) }

    /// The results of `plain`, `host` and, unless it equals the first, `ascii`.
    typealias Forms = (plain: [UInt8]?, host: [UInt8]?, ascii: [UInt8]?)

    /// Derives all forms in one pass. Every tag of a new instance needs them, and converting a label is costly.
    func forms(of name: [UInt8]) -> Forms {
        let (end, bytes): (Int, Span<UInt8>) = (end(name), name.span)
        var (plain, host): ([UInt8], [UInt8]) = ([], [])
        plain.reserveCapacity(name.count)
        host.reserveCapacity(name.count)
        var (start, hasASCIIForm): (Int, Bool) = (0, false)
        while start < end {
            let next: Int = start + 1 + Int(bytes[start])
            guard next <= end, case let label = TreeLabel.plain(name[start + 1..<next]), (1...63).contains(label.count)
            else { return (nil, self.host(name), ascii(name)) }
            plain.append(UInt8(label.count))
            plain += label
            let lengthOffset: Int = host.count
            host.append(0)
            TreeLabel.appendHost(ofPlain: label.span, to: &host)
            host[lengthOffset] = UInt8(host.count - lengthOffset - 1)
            hasASCIIForm = hasASCIIForm || Self.mayChangeInASCII(bytes.extracting(start + 1..<next))
            start = next
        }
        plain += name[end...]
        host += name[end...]
        return (
            plain.count <= TreeName.maxBytes ? plain : nil, host.count <= TreeName.maxBytes ? host : nil,
            hasASCIIForm ? ascii(name) : nil
        )
    }

    /// Whether `TreeLabel.ascii` can differ from `TreeLabel.plain`: it has no A-labels, and collapses runs of hyphens.
    private static func mayChangeInASCII(_ label: Span<UInt8>) -> Bool {
        guard label.count <= 63 else { return false }
        var last: UInt8 = 0
        for index in label.indices {
            if label[index] >= 0x80 || label[index] == UInt8(ascii: "-") && last == UInt8(ascii: "-") { return true }
            last = label[index]
        }
        return false
    }

    /// The same as `claimed(by:)`, for a caller that already has the name's forms.
    func claimed(by name: [UInt8], _ forms: Forms) -> [(rank: UInt8, name: [UInt8])] {
        let (plain, host, ascii): Forms = forms
        var claimed: [(rank: UInt8, name: [UInt8])] = []
        if let plain, plain != name { claimed.append((kind(of: name) == .uppercase ? 1 : 0, plain)) }
        if let host, host != name, host != plain { claimed.append((2, host)) }
        if let ascii, ascii != plain, ascii != host { claimed.append((3, ascii)) }
        // `b.skydns.local` may be another tenant's domain, and `B` a service in `skydns.local`.
        return claimed.filter { domains.haveSameTenant($0.name, name) }
    }

    /// Applies `change` to each label before `end(_:)`. Returns nil if the result is not a valid name.
    private func changed(_ name: [UInt8], _ change: (ArraySlice<UInt8>) -> [UInt8]) -> [UInt8]? {
        let end: Int = end(name)
        var result: [UInt8] = []
        result.reserveCapacity(name.count)
        var start: Int = 0
        while start < end {
            let next: Int = start + 1 + Int(name[start])
            guard next <= end, case let label = change(name[start + 1..<next]), (1...63).contains(label.count) else {
                return nil
            }
            result.append(UInt8(label.count))
            result += label
            start = next
        }
        result += name[end...]
        return result.count <= TreeName.maxBytes ? result : nil
    }

    /// Returns a unique fallback host name, below the closest ancestor that is a valid host name.
    func fallbackName(_ name: [UInt8]) -> [UInt8]? {
        guard let first = TreeName.labels(of: name).first else { return nil }
        var above = TreeName.parent(of: name)
        while let next = above, kind(of: next) != .host { above = TreeName.parent(of: next) }
        // 46 bytes leave room for the hyphen and 16 hex digits in a 63-byte label.
        var label = TreeLabel.host(first).prefix(46)
        if label.last == UInt8(ascii: "-") { label.removeLast() }
        let mark = "-" + SHA256.hex(name, digits: 16)
        return above.flatMap { TreeName.make(labels: [label + Array(mark.utf8)], under: $0) }
    }
}
