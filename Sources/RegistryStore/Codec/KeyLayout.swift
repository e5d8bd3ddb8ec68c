import Basics
package import DNSWire

/// Maps between store keys, DNS owner names and the service names and IDs of the HTTP APIs, using SkyDNS's key layout.
///
/// A key is `/<prefix>/<labels of the name, root first>`, for example `/skydns/local/skydns/east/rails` for
/// `rails.east.skydns.local`. The key is an entry's identity and is stored byte for byte; names are derived from it.
/// Empty path segments do not count, as in etcd's v2 API: `east//rails/` has the names of `east/rails`.
package struct KeyLayout: Sendable {
    /// The path prefix, without leading and trailing slashes.
    package let prefix: String
    /// The first domain of the default namespace. Registrations of all namespaces have their keys below it.
    package let domain: OwnerName
    /// Determines which namespace's services all other keys belong to.
    package let owners: DomainOwners
    /// `/<prefix>/`
    package let prefixBytes: [UInt8]
    /// `/<prefix>/<domain reversed>/`
    private let domainBytes: [UInt8]
    /// `/<prefix>/.hidden/<domain reversed>/`. No DNS query maps to these keys, because SkyDNS and CoreDNS escape a dot
    /// within a label as `\.`.
    private let hiddenBytes: [UInt8]

    /// - Parameter tenants: The domains of each namespace. If empty, the default namespace owns `domain`.
    package init(prefix: String, domain: OwnerName, tenants: [(namespace: Namespace, domains: [OwnerName])] = []) {
        owners = DomainOwners(tenants.isEmpty ? [(.default, [domain])] : tenants)
        let parts = prefix.split(separator: "/")
        self.prefix = parts.joined(separator: "/")
        self.domain = domain
        var bytes = Array("/".utf8)
        for part in parts { bytes += Array(part.utf8) + [UInt8(ascii: "/")] }
        prefixBytes = bytes
        var path: [UInt8] = []
        for label in domain.labels.reversed() { path += Self.encode(label) + [UInt8(ascii: "/")] }
        domainBytes = prefixBytes + path
        hiddenBytes = prefixBytes + Array(".hidden/".utf8) + path
    }

    // MARK: Names to keys

    /// Returns the key of a registration from an HTTP API or a source: `/<prefix>/<domain reversed>/<service>/<id>`.
    /// The service and the ID are each percent-encoded as one path segment.
    package func primaryKey(service: String, id: String) -> [UInt8] { key(under: domainBytes, service, id) }

    /// Returns the key for a default-namespace registration that must not resolve, in a store shared with SkyDNS or
    /// CoreDNS.
    ///
    /// Those servers serve a value regardless of its status, and SkyDNS answers with every address if the value has no
    /// host.
    package func hiddenKey(service: String, id: String) -> [UInt8] { key(under: hiddenBytes, service, id) }

    private func key(under start: [UInt8], _ service: String, _ id: String) -> [UInt8] {
        var key = start
        key.reserveCapacity(key.count + service.utf8.count + id.utf8.count + 1)
        // SkyDNS reserves dns/ below the domain for name servers and stub zones, so escape a service with that name.
        key += ByteOrder.same(service, "dns") ? Array("%64ns".utf8) : Self.encode(service.utf8)
        key.append(UInt8(ascii: "/"))
        key += Self.encode(id.utf8)
        return key
    }

    /// Returns the additional keys that let SkyDNS and CoreDNS resolve a registration under the same names as regdns.
    ///
    /// There is one key per tag, plus an untagged one if the service or ID is not already a valid DNS label. Keys below
    /// `dns/`, which SkyDNS reserves, are omitted.
    package func aliasKeys(service: String, id: String, tags: [String]) -> [[UInt8]] {
        let labels = [Self.dnsLabel(service), Self.dnsLabel(id)]
        guard labels.allSatisfy({ !$0.isEmpty }) else { return [] }
        var keys: [[UInt8]] = []
        for path in [labels] + tags.map({ [Self.dnsLabel($0)] + labels }) {
            guard let first = path.first, !first.isEmpty, !first.elementsEqual("dns".utf8) else { continue }
            let key = domainBytes + Array(path.joined(separator: "/".utf8))
            if !keys.contains(key) { keys.append(key) }
        }
        let primary = primaryKey(service: service, id: id)
        return keys.filter { $0 != primary }
    }

    /// Returns the key of a service definition in its tenant's `Namespace.Kind.definitions` namespace: the name as one
    /// path segment.
    ///
    /// The key has no slash, so no layout mistakes it for a registration, and older versions that predate definitions
    /// ignore it. It has no colon, because Redis keys use colons as separators.
    package static func definitionKey(of service: String) -> [UInt8] {
        encode(service.utf8, where: PercentText.isUnreserved)
    }

    /// Percent-encodes a path segment. The segments `.` and `..` are escaped too, because path normalization would
    /// remove them.
    package static func encode(_ part: some Collection<UInt8>) -> [UInt8] { encode(bytes: Array(part)) }

    /// The same, but not generic. Other modules call an unspecialized copy of a generic function, which is slow.
    package static func encode(bytes: [UInt8]) -> [UInt8] {
        bytes.count > 2 && bytes.allSatisfy(isPlain) ? bytes : encode(bytes, where: isPlain)
    }

    private static func encode(_ part: some Collection<UInt8>, where isPlain: (UInt8) -> Bool) -> [UInt8] {
        if part.elementsEqual(".".utf8) { return Array("%2E".utf8) }
        if part.elementsEqual("..".utf8) { return Array("%2E%2E".utf8) }
        return PercentText.encode(part, where: isPlain)
    }

    /// `A-Z a-z 0-9 - . _ ~ : @ ! $ & ' ( ) * + , ; =`
    private static func isPlain(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case ":", "@", "!", "$", "&", "'", "(", ")", "*", "+", ",", ";", "=": true
        default: PercentText.isUnreserved(byte)
        }
    }

    /// Decodes a path segment. A `%` that starts no valid escape is left as is, and so is `%00` without `allowsNUL`.
    /// Invalid UTF-8 becomes U+FFFD.
    package static func decode(_ part: some Collection<UInt8>, allowsNUL: Bool = false) -> String {
        if !part.contains(UInt8(ascii: "%")) { return String(decoding: part, as: UTF8.self) }
        let bytes = Array(part)
        var result: [UInt8] = []
        var index = 0
        while index < bytes.count {
            if let escaped = PercentText.escaped(in: bytes[...], at: index), escaped != 0 || allowsNUL {
                result.append(escaped)
                index += 3
            } else {
                result.append(bytes[index])
                index += 1
            }
        }
        return String(decoding: result, as: UTF8.self)
    }

    // MARK: Keys to names

    /// Returns a key's owner name in wire format, or nil if `hasOwnerName` is false. Labels are copied from the key
    /// without case folding or percent-decoding.
    package func ownerName(ofKey key: [UInt8]) -> [UInt8]? {
        guard spellsName(key) else { return withoutEmptySegments(key).flatMap(ownerName) }
        var name: [UInt8] = []
        name.reserveCapacity(key.count - prefixBytes.count + 2)
        var end = key.count
        // A path lists labels root first, and a name lists them leaf first.
        for position in stride(from: key.count - 1, through: prefixBytes.count - 1, by: -1)
        where key[position] == UInt8(ascii: "/") {
            name.append(UInt8(truncatingIfNeeded: end - position - 1))
            name.append(contentsOf: key[(position + 1)..<end])
            end = position
        }
        name.append(0)
        return name
    }

    /// Returns whether a key maps to a valid DNS name.
    package func hasOwnerName(_ key: [UInt8]) -> Bool {
        spellsName(key) || withoutEmptySegments(key).map(spellsName) == true
    }

    /// Returns the path segments of an instance's key, leaf first, if they would make a valid name when each is cut to
    /// 63 bytes. A container ID, for example, is one byte too long for a label.
    package func longLabels(ofKey key: [UInt8], in namespace: Namespace) -> [ArraySlice<UInt8>]? {
        guard identity(ofKey: key, in: namespace) != nil else { return nil }
        let labels: [ArraySlice<UInt8>] = segments(of: key).reversed()
        return labels.reduce(1) { $0 + 1 + min($1.count, 63) } <= 255 ? labels : nil
    }

    /// Returns nil if the key has no empty segment, or is not below the prefix.
    private func withoutEmptySegments(_ key: [UInt8]) -> [UInt8]? {
        guard ByteOrder.starts(key, with: prefixBytes) else { return nil }
        let cleaned: [UInt8] = prefixBytes + segments(of: key).joined(separator: "/".utf8)
        return cleaned.count < key.count ? cleaned : nil
    }

    private func segments(of key: [UInt8]) -> [ArraySlice<UInt8>] {
        key.dropFirst(prefixBytes.count).split(separator: UInt8(ascii: "/"))
    }

    /// Returns whether a key is below the prefix, every path segment has 1 to 63 bytes, and the name has at most 255.
    private func spellsName(_ key: [UInt8]) -> Bool {
        // Each segment's leading slash becomes a length byte, and the root label adds one more byte.
        guard key.count > prefixBytes.count, key.count - prefixBytes.count + 2 <= 255,
            ByteOrder.starts(key, with: prefixBytes)
        else { return false }
        var label = 0
        for position in prefixBytes.count..<key.count {
            if key[position] == UInt8(ascii: "/") {
                guard label > 0 else { return false }
                label = 0
            } else {
                guard label < 63 else { return false }
                label += 1
            }
        }
        return label > 0
    }

    /// Returns whether SkyDNS would treat a value under this key as a service: any key below the prefix except
    /// `config`.
    package func mayHoldService(_ key: [UInt8]) -> Bool {
        guard ByteOrder.starts(key, with: prefixBytes) else { return false }
        let rest = key[prefixBytes.count...]
        return !rest.isEmpty && !rest.elementsEqual("config".utf8)
    }

    /// Returns whether the HTTP APIs list a value under this key if the value carries its own service name and ID.
    ///
    /// The key must be below one of the namespace's domains or below `domain`, which all namespaces use for
    /// registrations. SkyDNS's reserved keys (`dns/` below the domain, `config` and `arpa`) are excluded.
    package func isServiceKey(_ key: [UInt8], in namespace: Namespace = .default) -> Bool {
        if servicePath(ofKey: key, in: namespace) != nil { return true }
        guard mayHoldService(key), key.count > domainBytes.count, key.starts(with: domainBytes) else { return false }
        return isOutsideReservedPaths(key, from: domainBytes.count)
    }

    /// Returns the directory of each of a namespace's domains, such as `/skydns/local/skydns/`.
    package func serviceDirectories(of namespace: Namespace) -> [[UInt8]] {
        owners.owners.filter { $0.value == owners.number(of: namespace) }
            .compactMap { try? OwnerName(wire: Array($0.key)) }
            .map { KeyLayout(prefix: prefix, domain: $0).domainBytes }
    }

    /// Returns the part of a service key after the domain. As in DNS resolution, the closest enclosing domain must
    /// belong to `namespace`.
    private func servicePath(ofKey key: [UInt8], in namespace: Namespace) -> ArraySlice<UInt8>? {
        guard mayHoldService(key) else { return nil }
        if key.starts(with: hiddenBytes) {
            return namespace == .default && key.count > hiddenBytes.count ? key[hiddenBytes.count...] : nil
        }
        guard let end = endOfDomain(of: namespace, in: key), end < key.count, isOutsideReservedPaths(key, from: end)
        else {
            return nil
        }
        return key[end...]
    }

    /// Returns the offset in `key` just after its closest enclosing domain, or nil if `namespace` does not own that
    /// domain.
    private func endOfDomain(of namespace: Namespace, in key: [UInt8]) -> Int? {
        // Fast path: this runs for every write, and most deployments have one domain.
        if owners.isOneDomain {
            return namespace == .default && ByteOrder.starts(key, with: domainBytes) ? domainBytes.count : nil
        }
        return owners.closest(ofKey: key, from: prefixBytes.count)
            .flatMap { $0.owner == owners.number(of: namespace) ? $0.end : nil }
    }

    /// Returns false for keys that SkyDNS reserves: `arpa`, and `dns/` below the domain that ends at offset `end`.
    private func isOutsideReservedPaths(_ key: [UInt8], from end: Int) -> Bool {
        if key[end...].starts(with: "dns/".utf8) { return false }
        let path = key[prefixBytes.count...]
        return !path.starts(with: "arpa/".utf8) && !path.elementsEqual("arpa".utf8)
    }

    /// Derives the service, ID and tags that the HTTP APIs report for a key below one of the namespace's domains.
    ///
    /// The last three segments are tag, service and ID. Earlier segments are further tags, outermost last. A path of
    /// two segments has no tag, and a single segment is both service and ID. Returns nil for other keys, or if a
    /// segment contains a zero byte.
    package func identity(
        ofKey key: [UInt8], in namespace: Namespace = .default
    ) -> (service: String, id: String, tags: [String])? {
        let path: ArraySlice<UInt8> = servicePath(ofKey: key, in: namespace) ?? []
        let parts = path.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        guard parts.allSatisfy({ !$0.isEmpty && !$0.contains(0) }), let last = parts.last else {
            // Start again, because an empty segment can hide a domain or a reserved path.
            return withoutEmptySegments(key).flatMap { identity(ofKey: $0, in: namespace) }
        }
        let id = Self.decode(last)
        guard parts.count > 1 else { return (id, id, []) }
        return (Self.decode(parts[parts.count - 2]), id, parts.dropLast(2).reversed().map { Self.decode($0) })
    }
}
