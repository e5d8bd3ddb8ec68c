import DNSServer
import DNSWire
import RegistryStore

/// Computes the records at and below the name of one Service, `SERVICE.NAMESPACE.svc.DOMAIN`.
///
/// It follows sections 2.3 to 2.5 of the Kubernetes DNS specification. Like CoreDNS, it also gives names to the
/// endpoints of a service that has a cluster IP, and answers A, AAAA and SRV queries at every name that has targets.
struct ServiceRecords: Sendable {
    let service: ClusterService
    let slices: [EndpointSlice]

    /// The number of labels between the service's name and the domain, including its own.
    static let labelCount = 3

    /// A name that SRV records point to, with one of its addresses and the ports there.
    private struct Target {
        /// Nil for the service's own name.
        let endpoint: EndpointSlice.Endpoint?
        let address: IPAddress
        var ports: [ClusterPort]
    }

    /// Looks up the name that has `labels` before the service's name.
    func find(_ labels: ArraySlice<String>, type: RRType, in domain: OwnerName) -> ProvidedAnswer.Content {
        func missing(depth: Int) -> ProvidedAnswer.Content { .missing(labelCount: Self.labelCount + depth) }
        switch service.kind {
        case .unresolvable: return missing(depth: 0)
        case .externalName(let target): return labels.isEmpty ? .alias(target) : missing(depth: 1)
        case .headless:
            guard slices.contains(where: { $0.endpoints.contains(where: isPublished) }) else {
                return missing(depth: 0)
            }
        case .clusterIP: break
        }
        guard let last = labels.last else { return records(of: serviceTargets, type: type, in: domain) }
        guard let transport = ClusterPort.Transport(label: last) else {
            let address = IPAddress(dashed: last)
            let targets = endpointTargets { $0.hostname.isEmpty ? $0.address == address : $0.hostname == last }
            if targets.isEmpty { return missing(depth: 1) }
            return labels.count == 1 ? records(of: targets, type: type, in: domain) : missing(depth: 2)
        }
        let named = Self.narrow(serviceTargets) { $0.transport == transport && !$0.name.isEmpty }
        if named.isEmpty { return missing(depth: 1) }
        guard let port = labels.dropLast().last else { return .records([]) }
        let portName = port.hasPrefix("_") ? String(port.dropFirst()) : nil
        let targets = Self.narrow(named) { $0.name == portName }
        if targets.isEmpty { return missing(depth: 2) }
        return labels.count == 2 ? records(of: targets, type: type, in: domain) : missing(depth: 3)
    }

    /// Returns the names of the endpoints that have an address, either those with a host name or those without.
    func endpointNames(with address: IPAddress, hasHostname: Bool, in domain: OwnerName) -> [OwnerName] {
        switch service.kind {
        case .externalName, .unresolvable: return []
        case .clusterIP, .headless:
            guard let name = name(in: domain) else { return [] }
            return endpointTargets { $0.address == address && $0.hostname.isEmpty != hasHostname }
                .compactMap { Self.name(of: $0, below: name) }
        }
    }

    /// Returns the service's name, or nil if it is too long.
    func name(in domain: OwnerName) -> OwnerName? {
        try? domain.prepending(label: "svc".utf8).prepending(label: service.name.namespace.utf8)
            .prepending(label: service.name.name.utf8)
    }

    /// One sentence about the service, for `regdns lookup`.
    var summary: String {
        let subject = "The Kubernetes service \(service.name)"
        let all = slices.flatMap(\.endpoints)
        let policy = service.publishesNotReady ? ", and it publishes all of them" : ""
        let ready = "\(all.count(where: \.isReady)) of its \(all.count) endpoint addresses are ready\(policy)"
        switch service.kind {
        case .clusterIP: return "\(subject) has a cluster IP; \(ready)."
        case .headless: return "\(subject) is headless; \(ready)."
        case .externalName(let target): return "\(subject) has the external name \(target.textWithoutFinalDot)."
        case .unresolvable: return "\(subject) has neither a cluster IP nor an external name that is a host name."
        }
    }

    // MARK: Targets

    private func isPublished(_ endpoint: EndpointSlice.Endpoint) -> Bool {
        endpoint.isReady || service.publishesNotReady
    }

    /// What the service's own name resolves to.
    private var serviceTargets: [Target] {
        if service.kind == .headless { return endpointTargets { _ in true } }
        return service.clusterIPs.map { Target(endpoint: nil, address: $0, ports: service.ports) }
    }

    private func endpointTargets(where isIncluded: (EndpointSlice.Endpoint) -> Bool) -> [Target] {
        var targets: [Target] = []
        for slice in slices {
            for endpoint in slice.endpoints where isPublished(endpoint) && isIncluded(endpoint) {
                targets.append(Target(endpoint: endpoint, address: endpoint.address, ports: slice.ports))
            }
        }
        return targets
    }

    /// Returns the targets that have matching ports, with only those ports.
    private static func narrow(_ targets: [Target], to isIncluded: (ClusterPort) -> Bool) -> [Target] {
        targets.compactMap { target in
            var target = target
            target.ports = target.ports.filter(isIncluded)
            return target.ports.isEmpty ? nil : target
        }
    }

    private static func name(of target: Target, below serviceName: OwnerName) -> OwnerName? {
        guard let endpoint = target.endpoint else { return serviceName }
        return try? serviceName.prepending(label: endpoint.label.utf8)
    }

    // MARK: Records

    private func records(of targets: [Target], type: RRType, in domain: OwnerName) -> ProvidedAnswer.Content {
        guard type == .srv else {
            return .records(targets.filter { $0.address.type == type }.map { .address($0.address.host) })
        }
        guard let serviceName = name(in: domain) else { return .records([]) }
        // A dual-stack target appears once for each family, and its records are merged into one.
        var addresses: [OwnerName: [IPAddress]] = [:]
        var ports: [OwnerName: [UInt16]] = [:]
        var pairs: [(target: OwnerName, port: UInt16)] = []
        for target in targets {
            guard let name = Self.name(of: target, below: serviceName) else { continue }
            addresses[name, default: []].append(target.address)
            for port in target.ports where ports[name]?.contains(port.number) != true {
                ports[name, default: []].append(port.number)
                pairs.append((name, port.number))
            }
        }
        let weight = UInt16(max(1, 100 / max(1, pairs.count)))
        return .records(
            pairs.map { target, port in
                .service(weight: weight, port: port, target: target, addresses: addresses[target]?.map(\.host) ?? [])
            })
    }
}
