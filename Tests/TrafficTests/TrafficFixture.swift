import DNSWire
import RegdnsTestKit
import RegistryStore

@testable import DNSServer
@testable import Traffic

/// A recorder with one filter, under a virtual clock.
struct TrafficFixture {
    /// Has the service `db` in the namespace `shop`, and an empty namespace `default`.
    private struct Cluster: RecordProvider {
        func find(_ labels: [String], type: RRType) -> ProvidedAnswer {
            let existing = [["svc"], ["shop", "svc"], ["default", "svc"], ["db", "shop", "svc"]]
            let missing = (1...labels.count).first { !existing.contains(Array(labels.suffix($0))) }
            return ProvidedAnswer(missing.map { .missing(labelCount: $0) } ?? .records([]), scope: ChangeScope(labels))
        }

        func explain(_ labels: [String]) -> String { "" }
        func service(of labels: [String]) -> String? { labels.last == "svc" ? labels.dropLast(2).last : nil }
    }

    let clock = VirtualClock()
    let registry: Registry
    let view: DNSView
    let recorder: TrafficRecorder
    let filter: LookupFilter

    init(bytes: Int = 22 << 20) throws {
        let domain = try OwnerName("skydns.local")
        registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: domain), node: "n1", origin: 1, clock: clock.registryClock)
        var configuration = ViewConfiguration(Tenant(.default, domain: domain))
        configuration.serve(ProvidedDomain(try OwnerName("cluster.local"), summary: "", ttl: 5, provider: Cluster()))
        view = DNSView(configuration: configuration, layout: registry.layout)
        registry.addObserver(view)
        recorder = TrafficRecorder(
            registry: registry, budget: TrafficBudget(bytes: bytes, filters: 1), recordsExternalNames: false,
            clock: clock.registryClock)
        recorder.attach(to: view)
        filter = recorder.makeFilter()
    }

    var reporter: NodeReporter { NodeReporter(recorder: recorder, ownAddresses: [IPAddress(ipv4: 0x0a00_0063)]) }

    func register(_ service: String, id: String, tags: [String] = [], address: UInt32 = 0x0a00_0001) throws {
        let instance = InstanceAttributes(
            service: service, id: id, tags: tags, status: "UP", endpointType: "tcp", endpoint: "endpoint")
        _ = try registry.apply([
            .put(
                namespace: .default, key: registry.layout.primaryKey(service: service, id: id),
                value: .registration(Registration(host: .ipv4(address), port: 80, instance: instance)),
                lease: .permanent)
        ])
    }

    func lookUp(_ name: String, from client: UInt32, isMissing: Bool = false, times: Int = 1) throws {
        let wire = try DomainName(name).wire
        let query: [UInt8] = [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0] + wire + [0, 1, 0, 1]
        let response: [UInt8] = [0, 1, 0x84, isMissing ? 3 : 0] + query[4...]
        let parsed = QueryParser.parse((query + [UInt8](repeating: 0, count: 16)).span.octets, length: query.count)
        let (hash, now) = (view.table.hash(wire), clock.registryClock.monotonicMilliseconds())
        for _ in 0..<times {
            // SAFETY: the filter reads the messages only during the call.
            unsafe response.withUnsafeBytes {
                let (writer, client) = (filter.writer, IPAddress(ipv4: client))
                if unsafe writer.countRepeated(nameHash: hash, client: client, response: $0, now: now) { return }
                unsafe writer.countNew(query, parsed, nameHash: hash, client: client, response: $0, now: now)
            }
        }
    }

    func clients(_ service: String, limit: Int = 10_000) -> ClientReport {
        reporter.clients(of: service, in: .default, limit: limit)
    }

    var traffic: TrafficReport { reporter.traffic(for: Viewer(namespace: nil, level: .server)) }
}
