import DNSWire
package import RegistryStore

/// Computes an entry's names in the tree. `ViewTree` adds the derived names that clients query.
package struct EntryNames {
    let layout: KeyLayout
    let domains: Domains

    /// The most names that are compared one by one. More are put into a set.
    static let maxSearchedNames = 32

    /// Returns the names at which an entry is a leaf, or none if it does not resolve without fail-open. Names in
    /// another tenant's domain are excluded.
    package func names(of entry: Entry) -> [[UInt8]] {
        entry.isAnswered ? possibleNames(of: entry) : []
    }

    /// Whether two versions of one key are certain to have the same possible names. This holds for plain keys, whose
    /// name depends only on the key.
    func areSame(_ entry: Entry, _ other: Entry) -> Bool {
        entry.instance == nil && other.instance == nil
    }

    /// Returns the names that an entry would have if it were served.
    package func possibleNames(of entry: Entry) -> [[UInt8]] {
        guard let tenant = domains.number(of: entry.namespace) else { return [] }
        var names: [[UInt8]] = []
        if let instance = entry.instance {
            let domain = domains.tenants[tenant].domain.wire
            // An instance can have thousands of tags, but for the usual few a search is faster than a set.
            var known: Set<[UInt8]>? = instance.tags.count > Self.maxSearchedNames ? [] : nil
            func add(_ name: [UInt8]?) {
                guard let name, domains.mayHave(tenant, name) else { return }
                if known?.insert(name).inserted ?? !names.contains(name) { names.append(name) }
            }
            let (id, service) = (instance.id, instance.service)
            var labels: [[UInt8]]?
            add(name(id, service, nil, under: domain, &labels))
            for qualifier in instance.qualifiers { add(name(id, service, qualifier, under: domain, &labels)) }
            add(podName(of: entry))
            // An instance's key is internal to the store, unless it was written through an etcd API.
            if entry.storedValue == nil { return names }
        }
        if let name = layout.treeName(ofKeyOf: entry), domains.mayHave(tenant, name), !names.contains(name),
            !isLocalhost(name)
        {
            names.append(name)
        }
        return names
    }

    /// Returns `HOSTNAME.SERVICE.NAMESPACE.DOMAIN` for a Kubernetes endpoint with a host name. Unlike the names with
    /// its ID, this one outlives the pod, so it is the target of SRV and PTR records.
    func podName(of entry: Entry) -> [UInt8]? {
        guard let instance = entry.instance, let host = instance.kubernetesHostName,
            !WildcardPattern.isWildcard(Array(host.utf8)), let namespace = instance.kubernetesNamespace,
            let tenant = domains.number(of: entry.namespace),
            let name = plainName(host, instance.service, namespace, under: domains.tenants[tenant].domain.wire)
        else { return nil }
        return domains.mayHave(tenant, name) ? name : nil
    }

    /// Whether the name is at or below `localhost`, which registrations cannot override (RFC 6761 §6.3).
    private func isLocalhost(_ name: [UInt8]) -> Bool {
        TreeName.isSubdomain(name, of: Localhost.name) && domains.owner(of: name) == nil
    }

    /// Returns `ID.SERVICE[.QUALIFIER].DOMAIN`, where the qualifier is a tag or a Kubernetes namespace. Nil when the
    /// name would be too long for the DNS.
    func name(_ id: String, _ service: String, _ qualifier: String?, under domain: [UInt8]) -> [UInt8]? {
        var labels: [[UInt8]]?
        return name(id, service, qualifier, under: domain, &labels)
    }

    /// - Parameter known: The tree labels of the ID and the service, which are converted only once for all qualifiers.
    private func name(
        _ id: String, _ service: String, _ qualifier: String?, under domain: [UInt8], _ known: inout [[UInt8]]?
    ) -> [UInt8]? {
        if let name = plainName(id, service, qualifier, under: domain) { return name }
        var labels: [[UInt8]] = known ?? [TreeLabel.make(id), TreeLabel.make(service)]
        known = labels
        if let qualifier { labels.append(TreeLabel.make(qualifier)) }
        if let name = TreeName.make(labels: labels, under: domain) { return name }
        let surelyFits: Bool = 64 * labels.count + domain.count <= TreeName.maxBytes && !labels.contains([])
        guard surelyFits || TreeName.make(labels: labels.map { TreeLabel.plain($0[...]) }, under: domain) != nil else {
            return nil
        }
        return TreeName.join(labels, under: domain)
    }

    /// A fast path for `name`, for parts that are already valid labels. Returns nil for others.
    private func plainName(_ id: String, _ service: String, _ qualifier: String?, under domain: [UInt8]) -> [UInt8]? {
        let qualifierCount = qualifier.map { $0.utf8.count + 1 } ?? 0
        let count = id.utf8.count + service.utf8.count + 2 + qualifierCount + domain.count
        guard count <= TreeName.maxBytes, Self.isLabel(id), Self.isLabel(service),
            qualifier.map(Self.isLabel) ?? true
        else { return nil }
        var name: [UInt8] = []
        name.reserveCapacity(count)
        Self.append(id, to: &name)
        Self.append(service, to: &name)
        if let qualifier { Self.append(qualifier, to: &name) }
        name.append(contentsOf: domain)
        return name
    }

    private static func isLabel(_ text: String) -> Bool { KeyLayout.isLabel(text.utf8Span.span) }

    private static func append(_ label: String, to name: inout [UInt8]) {
        name.append(UInt8(truncatingIfNeeded: label.utf8.count))
        name.append(contentsOf: label.utf8)
    }

    /// Returns the address whose reverse name points to this entry while it is served. Only instances have one, not
    /// plain keys.
    package func possibleAddress(of entry: Entry) -> ServiceHost? {
        guard entry.instance != nil, domains.number(of: entry.namespace) != nil, let host = entry.host else {
            return nil
        }
        switch host {
        case .ipv4, .ipv6: return host
        case .none, .name: return nil
        }
    }
}

extension KeyLayout {
    /// Returns the tree name that an entry's key spells. The long segments of a plain key become `TreeLabel`s, like an
    /// instance's long ID.
    func treeName(ofKeyOf entry: Entry) -> [UInt8]? {
        entry.instance == nil ? treeName(ofKey: entry.key, in: entry.namespace) : ownerName(ofKey: entry.key)
    }

    /// The same for a plain key.
    func treeName(ofKey key: [UInt8], in namespace: Namespace) -> [UInt8]? {
        if let name = ownerName(ofKey: key) { return name }
        guard let segments = longLabels(ofKey: key, in: namespace) else { return nil }
        let labels: [[UInt8]] = segments.map {
            $0.count > 63 ? TreeLabel.make(String(decoding: $0, as: UTF8.self)) : Array($0)
        }
        return TreeName.join(labels, under: TreeName.root)
    }
}

/// Converts reverse names to addresses and networks.
package enum ReverseName {
    private static let inAddr: [UInt8] = Array("\u{07}in-addr\u{04}arpa\u{00}".utf8)
    private static let ip6: [UInt8] = Array("\u{03}ip6\u{04}arpa\u{00}".utf8)

    /// Whether a lowercased name is at or below `in-addr.arpa` or `ip6.arpa`.
    package static func isReverse(_ name: [UInt8]) -> Bool {
        TreeName.isSubdomain(name, of: inAddr) || TreeName.isSubdomain(name, of: ip6)
    }

    /// Whether reverse names can exist at or below a lowercased name.
    package static func mayEnclose(_ name: [UInt8]) -> Bool {
        isReverse(name) || TreeName.isSubdomain(inAddr, of: name)
    }

    /// The network of a reverse name whose labels are all parts of an address; nil for other names.
    static func exactNetwork(_ name: [UInt8]) -> IPNetwork? {
        guard let network = network(name) else { return nil }
        let bitsPerLabel = network.octets.count == 4 ? 8 : 4
        return network.prefixLength == (TreeName.labelCount(name) - 2) * bitsPerLabel ? network : nil
    }

    /// The address of a complete reverse name (RFC 1035 section 3.5, RFC 3596 section 2.5); nil for others.
    package static func address(_ name: [UInt8]) -> ServiceHost? {
        guard let network = network(name), network.prefixLength == network.octets.count * 8 else { return nil }
        let octets = network.octets
        // A complete name has 4 (IPv4) or 32 (IPv6) address labels, plus the two of the `arpa` suffix.
        if octets.count == 4 {
            return TreeName.labelCount(name) == 6 ? .ipv4(octets.reduce(0) { $0 << 8 | UInt32($1) }) : nil
        }
        guard TreeName.labelCount(name) == 34 else { return nil }
        return .ipv6(octets[..<8].reduce(0) { $0 << 8 | UInt64($1) }, octets[8...].reduce(0) { $0 << 8 | UInt64($1) })
    }

    /// Returns the network described by the leading address labels of a lowercased reverse name, or nil for other
    /// names.
    static func network(_ name: [UInt8]) -> IPNetwork? {
        let labels = TreeName.labels(of: name).dropLast(2).reversed()
        var octets: [UInt8] = []
        if TreeName.isSubdomain(name, of: inAddr) {
            for label in labels.prefix(4) {
                guard let text = String(validating: label, as: UTF8.self), let octet = UInt8(text),
                    String(octet) == text
                else { break }
                octets.append(octet)
            }
            return IPNetwork(
                octets: octets + [UInt8](repeating: 0, count: 4 - octets.count), prefixLength: octets.count * 8)
        }
        guard TreeName.isSubdomain(name, of: ip6) else { return nil }
        var count = 0
        for label in labels.prefix(32) {
            guard label.count == 1, let text = String(validating: label, as: UTF8.self),
                let nibble = UInt8(text, radix: 16)
            else { break }
            if count.isMultiple(of: 2) { octets.append(nibble << 4) } else { octets[count / 2] |= nibble }
            count += 1
        }
        return IPNetwork(
            octets: octets + [UInt8](repeating: 0, count: 16 - octets.count), prefixLength: count * 4)
    }
}
