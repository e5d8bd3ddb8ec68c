import DNSServer
import DNSWire
import RegistryStore

/// Finds out which service a query name refers to. It takes the locks of the registry and the view briefly.
struct NameClassifier {
    private typealias Label = [UInt8]

    /// `SERVICE.TAG` and a name like `redis.io` have the same form, so these labels are taken as top-level domains.
    private static let commonTopLevelDomains: [Label] = [
        "com", "net", "org", "io", "local", "lan", "internal", "consul",
    ]
    .map { Array($0.utf8) }

    private let view: DNSView
    private let registry: Registry
    private let zones: ZoneTable

    /// Uses the zones as they are now, so create one for each batch of names.
    init(view: DNSView, registry: Registry) {
        self.view = view
        self.registry = registry
        zones = view.base.zones
    }

    /// - Parameters:
    ///   - name: Lowercased, in wire format.
    ///   - outcome: The flags of the response.
    ///   - hasExisted: Whether a service counts as existing although it may have been deleted.
    func meaning(of name: [UInt8], outcome: MessageFlags, hasExisted: (ServiceID) -> Bool = { _ in false })
        -> NameMeaning
    {
        guard outcome.contains(.authoritative), let zone = zones.zone(containing: name, view.table) else {
            let isBlocked: Bool = zones.hosts?.blockResponse(for: name.span) != nil
            return NameMeaning(kind: isBlocked ? .blocked : .external, audience: .server)
        }
        let owner: Int? = view.domains.owner(of: name)
        let tenant: Tenant? = owner.map { view.domains.tenants[$0] }
        let service: (label: Label, exists: Bool)? = tenant.flatMap {
            self.service(of: name, in: zone, of: $0, hasExisted)
        }
        let audience: Audience = tenant.map { Audience(namespace: $0.namespace, level: .domain) } ?? .server
        let isMissing: Bool = outcome.headerRCODE == .nxDomain
        if isMissing, isSearchListMiss(name, in: zone, namesService: service?.exists == true) {
            return NameMeaning(kind: .searchListMiss, audience: audience)
        }
        var meaning = NameMeaning(
            kind: isMissing ? .missing : .own,
            audience: service?.exists == true ? Audience(namespace: audience.namespace, level: .service) : audience,
            service: service.map { ServiceID(label: $0.label, in: audience.namespace) })
        for target in AliasFinder(view: view, deadlines: registry.deadlines).targets(of: name) {
            guard let id = existingService(of: target, hasExisted), id != meaning.service else { continue }
            if !meaning.aliased.contains(id) { meaning.aliased.append(id) }
        }
        return meaning
    }

    // MARK: Services

    private func existingService(of name: [UInt8], _ hasExisted: (ServiceID) -> Bool) -> ServiceID? {
        guard let zone = zones.zone(containing: name, view.table), let owner = view.domains.owner(of: name) else {
            return nil
        }
        let tenant: Tenant = view.domains.tenants[owner]
        guard let (label, exists) = service(of: name, in: zone, of: tenant, hasExisted), exists else { return nil }
        return ServiceID(label: label, in: tenant.namespace)
    }

    private func service(of name: [UInt8], in zone: ServedZone, of tenant: Tenant, _ hasExisted: (ServiceID) -> Bool)
        -> (label: Label, exists: Bool)?
    {
        func isService(_ label: Label) -> Bool {
            hasExisted(ServiceID(label: label, in: tenant.namespace)) || isRegistered(label, tenant)
        }
        let labels: [Label] = Self.labels(of: name, before: view.domains.domainOffset(name) ?? 0)
        var candidates: [Label] = []
        if let provided = zone.authority.scheme as? ProvidedDomain {
            candidates = provided.provider.service(of: labels.map(Self.text)).map { [Array($0.utf8)] } ?? []
        } else if let scheme = zone.authority.scheme {
            candidates = serviceLabel(of: name, in: zone, scheme).map { [$0] } ?? []
        } else {
            candidates = Self.serviceCandidates(labels)
        }
        candidates = candidates.prefix(2).map { TreeLabel.plain($0[...]) }
        guard let first = candidates.first else { return nil }
        // A name is either `SERVICE[.TAG]` or `ID.SERVICE[.TAG]`.
        guard candidates.count > 1, isService(candidates[1]) else { return (first, isService(first)) }
        let isInstance: Bool =
            !isService(first)
            || registry.entry(namespace: tenant.namespace, id: Self.text(first))?.indexedService
                .map { KeyLayout.dnsLabel($0) } == candidates[1]
        return (isInstance ? candidates[1] : first, true)
    }

    /// A scheme translates only the names of this site, so this also tries without the last one or two labels, as in
    /// `web.service.west.dc.consul`.
    private func serviceLabel(of name: [UInt8], in zone: ServedZone, _ scheme: any NameScheme) -> Label? {
        let labels: [Label] = Self.labels(of: name, before: name.count - zone.authority.apex.count)
        for count in 0...2 {
            let local: [UInt8] = TreeName.join(labels.dropLast(count), under: zone.authority.apex)
            guard let plain = scheme.registryName(for: local, in: view.domains), plain != local else { continue }
            return TreeName.labels(of: plain).first.map(Array.init)
        }
        return nil
    }

    /// Returns the labels of the plain name that a name selects from.
    private static func serviceCandidates(_ labels: [Label]) -> [Label] {
        func isOne(_ label: Label, of texts: String...) -> Bool { texts.contains { label.elementsEqual($0.utf8) } }
        // The SRV target of another site's instance is `ID.SERVICE.SITE.site.dns`.
        if labels.count > 3, labels.suffix(2).map(text) == ["site", "dns"] { return [labels[labels.count - 4]] }
        if let marker = labels.prefix(2).firstIndex(where: {
            isOne($0, of: GeneratedName.zoneLabel, GeneratedName.siteLabel)
        }) {
            return Array(labels.dropFirst(marker + 1).prefix(1))
        }
        guard let marker = labels.prefix(3).firstIndex(where: { isOne($0, of: "_tcp", "_udp") }), marker > 0 else {
            return labels
        }
        // `_PORT._tcp.SERVICE.NAMESPACE` names a port of a Kubernetes service.
        return labels.count == marker + 3 ? [labels[marker + 1]] : [Array(labels[marker - 1].dropFirst())]
    }

    /// The view also knows the host name forms of services, such as `my-app` for `my_app`, and the services
    /// that were deleted within the last hour.
    private func isRegistered(_ label: Label, _ tenant: Tenant) -> Bool {
        guard registry.serviceNames(namespace: tenant.namespace, withLabel: label).isEmpty else { return true }
        guard let name = TreeName.make(labels: [label], under: tenant.domain.wire) else { return false }
        return view.read { $0.tree.reserved.isRecentServiceName(name) }
    }

    // MARK: Search lists

    /// Whether the labels before the closest existing ancestor look like a whole name, such as `example.com`.
    private func isSearchListMiss(_ name: [UInt8], in zone: ServedZone, namesService: Bool) -> Bool {
        let labels: [Label] = Self.labels(of: name, before: name.count - zone.authority.apex.count)
        guard labels.count > 1 else { return false }
        if let provided = zone.authority.scheme as? ProvidedDomain {
            guard case .missing(let count) = provided.provider.find(labels.map(Self.text), type: .a).content else {
                return false
            }
            // Pods also try `SERVICE.NAMESPACE` below their own namespace.
            return labels.count > count
        }
        let permanent: [[UInt8]] = zone.authority.scheme?.permanentNames ?? []
        var (missing, ancestor): (ArraySlice<Label>, [UInt8]) = (labels[...], zone.authority.apex)
        while missing.count > 1, let label = missing.last {
            let next: [UInt8] = TreeName.join([label], under: ancestor)
            let exists: Bool =
                permanent.contains(next) || zone.find(next, view.table) != nil
                || view.read { [names = view.names] in
                    names.node(of: next) != nil || $0.tree.reserved.isServiceName(next)
                }
            guard exists else { break }
            (missing, ancestor) = (missing.dropLast(), next)
        }
        guard missing.count > 1, let last = missing.last, last.count > 1,
            last.allSatisfy({ UInt8(ascii: "a")...UInt8(ascii: "z") ~= $0 })
        else { return false }
        guard namesService, !Self.commonTopLevelDomains.contains(last) else { return true }
        // In a longer name, such as `ID.SERVICE.TAG`, only a short last label suggests a top-level domain.
        let isSynthesized: Bool = missing.contains { $0.first == UInt8(ascii: "_") }
        return missing.count > 2 && !isSynthesized
            && (last.count <= 3 || last == TreeName.labels(of: name).last.map(Array.init))
    }

    /// - Parameter end: The offset of a label in the name.
    private static func labels(of name: [UInt8], before end: Int) -> [Label] {
        TreeName.labels(of: name).prefix { $0.startIndex <= end }.map(Array.init)
    }

    private static func text(_ label: Label) -> String { String(decoding: label, as: UTF8.self) }
}
