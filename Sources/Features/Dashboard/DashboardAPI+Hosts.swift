import APISupport
import DNSServer
import HTTPServer
import RegistryStore

/// The pages of hosts and drains, and the forms that drain and undrain them.
extension DashboardAPI {
    func hosts(_ pageRequest: PageRequest) async -> HTTPResponse {
        let filter = ListFilter(pageRequest)
        let list: HostList = await HostList(registry, namespaces(pageRequest), filter, withheld())
        let page: Page = await page(pageRequest, "Hosts", .hosts)
        let content = HostsPage(
            pageRequest: pageRequest, search: filter.search,
            order: ListOrder(pageRequest, default: .health, or: [.name, .instances, .namespace]), list: list,
            namespaces: namespaceSuggestions(pageRequest), drain: { drain(of: .host($0.address), in: $0.namespace) })
        return page.render { content.write(into: &$0) }
    }

    func host(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        let (host, namespace): (ServiceHost, Namespace) = (
            ServiceHost(text: pageRequest["address"]).folded, pageRequest.namespace
        )
        guard host != .none else {
            throw APIError(.badRequest, "Host is missing", detail: "address: expected an IP address or a host name")
        }
        let address = ListAddress(.host, [("address", host.text), ("ns", pageRequest.namespaceParameter(namespace))])
        let content = HostPage(
            pageRequest: pageRequest, host: host, drain: drain(of: .host(host), in: namespace),
            table: try await table(of: registry.instances(on: host, in: namespace), at: address, pageRequest))
        return await page(pageRequest, host.text, .hosts).render { content.write(into: &$0) }
    }

    func drains(_ pageRequest: PageRequest) async -> HTTPResponse {
        let (filter, range) = (ListFilter(pageRequest), KeyRange(prefix: DrainRecord.keyPrefix))
        var (total, matching): (Int, [(namespace: Namespace, record: DrainRecord)]) = (0, [])
        for records in namespaces(pageRequest, of: .health) {
            for entry in registry.range(namespace: records, lower: range.lower, upper: range.upper).entries {
                guard let record = DrainRecord(entry) else { continue }
                total += 1
                // Lets other requests run while a long list is read.
                if total % 256 == 0 { await Task.yield() }
                guard filter.isIn(record.target.name) || filter.isIn(record.drain.reason) else { continue }
                matching.append((records.with(.registrations), record))
            }
        }
        matching.sort { $0.record.drain.since > $1.record.drain.since }
        let part = ListPage(matching.count, page: pageRequest.page)
        let rows: [DrainsPage.Row] = matching[part.range].map { namespace, record in
            DrainsPage.Row(namespace: namespace, record: record, instances: instances(of: record.target, in: namespace))
        }
        let content = DrainsPage(
            pageRequest: pageRequest, part: part, rows: rows, total: total,
            namespaces: namespaceSuggestions(pageRequest))
        return await page(pageRequest, "Drains", .drains).render { content.write(into: &$0) }
    }

    func drain(of target: DrainRecord.Target, in namespace: Namespace) -> Drain? {
        registry.entry(namespace: namespace.with(.health), key: target.key).flatMap(DrainRecord.init)?.drain
    }

    // MARK: Forms

    func drainConfirmation(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        try requireWriteAccess(pageRequest)
        let target: DrainRecord.Target = .host(try Self.host(pageRequest["host"]))
        try requireNoDrain(of: target, pageRequest)
        return await confirmation(of: target, ending: nil, pageRequest)
    }

    func drainHost(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        try requireWriteAccess(pageRequest)
        let form = try PostedForm(pageRequest.call)
        let host: ServiceHost = try Self.host(form["host"])
        try requireNoDrain(of: .host(host), pageRequest)
        try await api.drain(.host(host), reason: form["reason"], in: pageRequest.namespace)
        return .redirect(to: Link.host(host, in: pageRequest.namespace, pageRequest).text)
    }

    func undrainConfirmation(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        try requireWriteAccess(pageRequest)
        let target = try Self.target(host: pageRequest["host"], instance: pageRequest.untrimmed("instance"))
        guard let drain = drain(of: target, in: pageRequest.namespace) else {
            throw APIError(.conflict, "Not drained", detail: "The drain has already been removed.")
        }
        return await confirmation(of: target, ending: drain, pageRequest)
    }

    func undrain(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        try requireWriteAccess(pageRequest)
        let form = try PostedForm(pageRequest.call)
        let target = try Self.target(host: form["host"], instance: form.untrimmed("instance"))
        try await api.undrain(target, in: pageRequest.namespace)
        guard case .host(let host) = target else {
            return .redirect(to: pageRequest.link(.drains, ["done": "undrained"]).text)
        }
        return .redirect(to: pageRequest.link(.host, ["address": host.text, "done": "undrained"]).text)
    }

    /// A second drain would silently replace the reason that someone else gave.
    private func requireNoDrain(of target: DrainRecord.Target, _ pageRequest: PageRequest) throws(APIError) {
        guard let drain = drain(of: target, in: pageRequest.namespace) else { return }
        throw APIError(.conflict, "Already drained", detail: "\(target.name) is drained: \(StatusCause(drain).text)")
    }

    private func confirmation(
        of target: DrainRecord.Target, ending drain: Drain?, _ pageRequest: PageRequest
    ) async -> HTTPResponse {
        let namespace: Namespace = pageRequest.namespace
        var effects: [DrainPage.Effect] = []
        let services = Dictionary(grouping: instances(of: target, in: namespace)) { $0.indexedService ?? "" }
        for (service, affected) in services {
            await Task.yield()
            let keys: Set<[UInt8]> = Set(affected.map(\.key))
            // An instance without an address cannot take over the traffic.
            let others: Int = withheld().viewed(registry.instances(namespace: namespace, service: service)).count {
                $0.isHealthy && $0.host != ServiceHost.none && !keys.contains($0.key)
            }
            effects.append(DrainPage.Effect(service: service, affected: affected.count, othersHealthy: others))
        }
        effects.sort { ($0.othersHealthy, $0.service) < ($1.othersHealthy, $1.service) }
        let content = DrainPage(pageRequest: pageRequest, target: target, drain: drain, effects: effects)
        return await page(pageRequest, content.title, .drains, isLive: false).render { content.write(into: &$0) }
    }

    private func instances(of target: DrainRecord.Target, in namespace: Namespace) -> [Entry] {
        switch target {
        case .host(let host): registry.instances(on: host, in: namespace)
        case .instance(let id): registry.entry(namespace: namespace, id: id).map { [$0] } ?? []
        }
    }

    private static func target(host: String, instance: String) throws(APIError) -> DrainRecord.Target {
        instance.isEmpty ? .host(try Self.host(host)) : .instance(id: instance)
    }

    private static func host(_ text: String) throws(APIError) -> ServiceHost {
        try ServiceHost(drained: text, field: "host").folded
    }
}

extension DrainRecord.Target {
    /// The host's address or the instance's ID.
    fileprivate var name: String {
        switch self {
        case .host(let host): host.text
        case .instance(let id): id
        }
    }
}
