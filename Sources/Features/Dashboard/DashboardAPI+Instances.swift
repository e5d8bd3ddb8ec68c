import APISupport
import DNSServer
import HTTPServer
import JSON
import RegistryStore

/// The pages that list instances.
extension DashboardAPI {
    func service(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        let (name, namespace): (String, Namespace) = (pageRequest.untrimmed("name"), pageRequest.namespace)
        let entries: [Entry] = registry.instances(namespace: namespace, service: name)
        let (routing, names) = (ServiceRouting(entries, routingSource), serviceNames(name, namespace))
        let policy: RoutingPolicy? = registry.policy(of: name, in: namespace)
        let state: PolicyState? = policy.flatMap { served?.state(of: $0, service: name, in: namespace, registry) }
        let zones: ZoneGroups? = served.flatMap { ZoneGroups(entries, policy: policy, $0) }
        let address = ListAddress(.service, [("name", name), ("ns", pageRequest.namespaceParameter(namespace))])
        // This and the history both wait for the peers.
        async let clients: JSONValue? = try? api.document(
            "/api/v1/services/\(URLText.encodePathSegment(name))/clients?limit=\(ClientList.rows)", in: namespace)
        let content = ServicePage(
            pageRequest: pageRequest, service: name, names: names, policy: policy,
            routing: routing, policyState: state ?? PolicyState(),
            loss: registry.downService(name, in: namespace),
            table: try await table(of: entries, at: address, pageRequest, service: (routing, names), zones: zones),
            changes: try await changeList([("service_name", name), ("limit", "10")], in: namespace, pageRequest),
            clients: await clients.map { ClientList(pageRequest: pageRequest, service: name, report: $0) })
        return await page(pageRequest, name, .services, service: name).render { content.write(into: &$0) }
    }

    /// Lists the instances of all services.
    func instances(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        let entries: [Entry] = namespaces(pageRequest).flatMap { registry.instances(namespace: $0) }
        let address = ListAddress(.instances, [("ns", pageRequest.selectedNamespace)])
        let table: InstanceTable = try await table(of: entries, at: address, pageRequest)
        return await page(pageRequest, "Instances", .services).render { html in
            html.add(.div, .class("title")) { html in
                html.add(.h1, text: "Instances")
                html.add(.span, .class("hint"), text: table.countText)
            }
            table.write(into: &html, ifEmpty: "No instance is registered.")
        }
    }

    /// Returns the page of a list that the request selects.
    ///
    /// - Parameter service: If the entries are those of one service, its routing and its DNS names.
    func table(
        of entries: [Entry], at address: ListAddress, _ pageRequest: PageRequest,
        service: (routing: ServiceRouting, names: [String])? = nil, zones: ZoneGroups? = nil
    ) async throws(APIError) -> InstanceTable {
        let filter = ListFilter(pageRequest)
        let order = ListOrder(pageRequest, default: .status, or: [.id, .name, .endpoint, .source])
        let list: InstanceList = await InstanceList(withheld().viewed(entries), filter)
        let part = ListPage(list.matching.count, page: pageRequest.page)
        var routings: [EntryKey: ServiceRouting] = [:]
        var instances: [InstanceViewModel] = []
        for entry in list.entries(part, order, routing: service?.routing, zones: zones) {
            guard let identity = entry.identity else { continue }
            let key = EntryKey(entry.namespace, Array(identity.service.utf8))
            let known: ServiceRouting? = service?.routing ?? routings[key]
            routings[key] = known ?? routing(of: identity.service, in: entry.namespace)
            if let instance = try await InstanceViewModel(
                identity.id, in: entry.namespace, dashboard: self, routing: routings[key])
            {
                instances.append(instance)
            }
        }
        return InstanceTable(
            pageRequest: pageRequest, address: address, filter: filter, order: order, list: list, part: part,
            instances: instances, serviceNames: service?.names,
            shares: service == nil ? [:] : entries.first.map(shares) ?? [:], zones: zones)
    }

    func routing(of service: String, in namespace: Namespace) -> ServiceRouting {
        ServiceRouting(registry.instances(namespace: namespace, service: service), routingSource)
    }
}
