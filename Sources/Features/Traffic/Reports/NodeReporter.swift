import DNSServer
import DNSWire
import RegistryStore

/// Builds this node's part of the reports.
struct NodeReporter: Sendable {
    /// The most services that are named for one address, and the most instances that are read to find them.
    private static let maxServices: Int = 20
    private static let maxInstances: Int = 2_000
    /// These mean another machine on each node.
    private static let localAddresses: [IPAddress] = [IPAddress(ipv4: 0x7f00_0001), IPAddress(high: 0, low: 1)]

    let recorder: TrafficRecorder
    /// The addresses under which the services on this machine are registered.
    let ownAddresses: [IPAddress]
    var isExported: @Sendable (_ service: String) -> Bool = { _ in false }

    private var registry: Registry { recorder.registry }

    // MARK: The clients of a service

    func clients(of service: String, in namespace: Namespace, limit: Int) -> ClientReport {
        let label: [UInt8] = KeyLayout.dnsLabel(service)
        let exists: Bool = !registry.serviceNames(namespace: namespace, withLabel: label).isEmpty
        // A service also resolves under these forms of its name, unless they belong to another one.
        let forms: [[UInt8]] = [TreeLabel.host, TreeLabel.ascii].map { $0(TreeLabel.make(service)[...]) }
            .filter { $0 != label && registry.serviceNames(namespace: namespace, withLabel: $0).isEmpty }
        let ids: [ServiceID] = ([label] + forms).map { ServiceID(label: $0, in: namespace) }
        let watches: [ServiceReads.Read] = recorder.reads.watches.filter {
            $0.namespace == namespace && KeyLayout.dnsLabel($0.service) == label
        }
        var report: ClientReport = recorder.read { state, now in
            let evicted: Int64? = state.tables.callers.lastEviction(of: ids, exists: exists)
            var report = ClientReport(
                service: service, isRegistered: exists, coverage: coverage(state, evicted: evicted, now: now))
            for row in state.tables.callers.pairs.rows.values
            where ids.contains(row.detail.service) && !row.activity.isExpired(at: now) {
                report.clients.append(client(row.detail.caller, row.detail.traits, usage(row.activity, now: now)))
            }
            return report
        }
        let now: Int64 = recorder.clock.unixMilliseconds()
        for watch in watches {
            var client: ClientRow = client(watch.caller, watch.traits, Usage(lastSeen: now))
            client.isWatching = true
            report.clients.append(client)
        }
        report.combineClients(limit: limit)
        report.coverage.isExported = namespace == .default && isExported(service)
        for index in report.clients.indices { name(&report.clients[index], from: [namespace]) }
        return report
    }

    // MARK: Top lists

    /// - Parameter end: The Unix milliseconds at which the graph ends, if another node has chosen them.
    func traffic(for viewer: Viewer, end: Int64? = nil) -> TrafficReport {
        let interval: Int64 = (end ?? recorder.clock.unixMilliseconds()) / RateSeries.step
        var namespaces: [String: Set<Namespace>] = [:]
        var report: TrafficReport = recorder.read { state, now in
            func top(_ table: ActivityTable<TrafficTables.Name>) -> [NameRow] {
                table.rows.values.filter { viewer.sees($0.detail.audience) && !$0.activity.isExpired(at: now) }
                    .map { ($0.detail, usage($0.activity, now: now)) }.sorted { $0.1.isBusier(than: $1.1) }
                    .prefix(TrafficReport.maxLimit).map { NameRow($0, usage: $1) }
            }
            var report = TrafficReport(end: interval * RateSeries.step, coverage: coverage(state, now: now))
            (report.names, report.missingNames) = (top(state.tables.names), top(state.tables.missingNames))
            for row in state.tables.clients.rows.values
            where viewer.sees(row.detail.audience) && !row.activity.isExpired(at: now) {
                let client = client(Caller(address: row.detail.address), .dns, usage(row.activity, now: now))
                report.clients.append(client)
                namespaces[client.address, default: []].insert(viewer.namespace ?? row.detail.audience.namespace)
            }
            for (key, series) in state.tables.series where viewer.sees(key.audience) {
                report.add(series.counts(before: interval), to: key.line)
            }
            return report
        }
        report.truncate(to: TrafficReport.maxLimit)
        for index in report.clients.indices {
            name(&report.clients[index], from: namespaces[report.clients[index].address] ?? [])
        }
        return report
    }

    // MARK: Rows

    private func client(_ caller: Caller, _ traits: CallerTraits, _ usage: Usage) -> ClientRow {
        ClientRow(
            address: caller.address.description,
            node: Self.localAddresses.contains(caller.address) ? registry.node : nil,
            subject: caller.subject, traits: traits, usage: usage)
    }

    /// Adds the services that are registered at a client's address.
    private func name(_ client: inout ClientRow, from namespaces: Set<Namespace>) {
        guard let address = IPAddress(text: client.address) else { return }
        let remote: [IPAddress] = ownAddresses.filter { own in !IPNetwork.loopback.contains { $0.contains(own) } }
        let hosts: [ServiceHost] =
            client.node == nil
            ? [address.host] : (Self.localAddresses + remote).map(\.host) + [ServiceHost(text: "localhost")]
        var (services, count): (Set<String>, Int) = ([], 0)
        for namespace in namespaces {
            for host in hosts {
                registry.forEachInstance(in: namespace, on: host) { entry in
                    if let service = entry.indexedService { services.insert(service) }
                    if entry.registration?.port == 53, client.traits.contains(.dns) {
                        client.traits.insert(.hidesClients)
                    }
                    count += 1
                    return services.count < Self.maxServices && count < Self.maxInstances
                }
            }
        }
        client.services = services.sorted()
    }

    private func usage(_ activity: Activity, now: Int64) -> Usage {
        Usage(rate: activity.rate(at: now), lookups: activity.count, lastSeen: unixTime(activity.last, now: now))
    }

    private func coverage(_ state: TrafficRecorder.State, evicted: Int64? = nil, now: Int64) -> Coverage {
        func recent(_ time: Int64?) -> Int64? {
            time.flatMap { now - $0 < Activity.retention ? unixTime($0, now: now) : nil }
        }
        let node = Coverage.Node(
            name: registry.node, startedAt: recorder.startedAt, evictedAt: recent(evicted),
            droppedAt: recent(state.dropped.time))
        return Coverage(
            isWholeCluster: !registry.isMirror,
            observedSince: max(recorder.startedAt, recorder.clock.unixMilliseconds() - Activity.retention),
            nodes: [node])
    }

    /// Converts monotonic milliseconds.
    private func unixTime(_ time: Int64, now: Int64) -> Int64 { recorder.clock.unixMilliseconds() - max(0, now - time) }
}
