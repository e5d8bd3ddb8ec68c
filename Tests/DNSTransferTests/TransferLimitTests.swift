import DNSForwarder
import DNSServer
import DNSWire
import Dispatch
import Logging
import NIOPosix
import RegistryStore
import Settings
import Synchronization
import TSIG
import Testing

@testable import DNSTransfer

@Suite("Limits of zone transfers", .timeLimit(.minutes(1)))
struct TransferLimitTests {
    /// A manual clock that can block its next reader, which holds up the thread that takes snapshots.
    private final class Time: Sendable {
        let milliseconds = Atomic<Int64>(0)
        let gate = Mutex<DispatchSemaphore?>(nil)

        var clock: RegistryClock {
            RegistryClock(
                monotonicMilliseconds: { [self] in
                    gate.withLock { $0.take() }?.wait()
                    return milliseconds.load(ordering: .relaxed)
                }, unixMilliseconds: { 1_700_000_000_000 })
        }
    }

    private enum Section: SettingSection {
        static let title = "Transfers"
        static let settings = TransferSettings.all
    }

    private let time = Time()
    private let publisher: ZonePublisher
    private let handler: TransferHandler

    /// Serves the zone `test` with 50 instances to loopback clients.
    init() throws {
        let (domain, clock) = (try OwnerName("test"), time.clock)
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let registry = Registry(layout: KeyLayout(prefix: "skydns", domain: domain), node: "n", origin: 1, clock: clock)
        try registry.apply(
            (1...50).map { number in
                let (key, value) = ("/skydns/test/i\(number)", #"{"host":"10.0.0.\#(number)"}"#)
                return .put(
                    namespace: .default, key: Array(key.utf8), value: .bytes(Array(value.utf8)), lease: .permanent)
            })
        let server = DNSServerService(
            configuration: DNSServerConfiguration(
                listen: [], threads: 1, view: ViewConfiguration(Tenant(.default, domain: domain)), allowRecursion: [],
                version: "test"),
            registry: registry, clock: clock,
            forwarder: Forwarder(
                configuration: ForwarderConfiguration(upstreams: [], policy: .sequential),
                group: MultiThreadedEventLoopGroup.singleton, clock: .system),
            stubs: nil, logger: logger)
        let configuration = try TransferConfiguration(
            SettingValues(SettingTable([Section.self]), flags: ["transfer": ["127.0.0.0/8"]], environment: [:]))
        let serials = SerialStore(directory: nil, clock: clock, logger: logger)
        publisher = ZonePublisher(server: server, serials: serials, configuration: configuration, journalBytes: 1 << 20)
        handler = TransferHandler(
            serials: serials, keyring: TSIGKeyring(keys: [], logger: logger) { 0 }, clock: clock, logger: logger)
        handler.use(.init(publisher: publisher, rules: configuration.rules))
    }

    private func request(_ type: RRType) throws -> HandlerRequest {
        let query: [UInt8] = [0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0] + (try OwnerName("test").wire)
        return HandlerRequest(
            bytes: query + [0, UInt8(type.rawValue), 0, 1], client: IPAddress(octets: [127, 0, 0, 1]), isTCP: true)
    }

    @Test("A transfer is aborted and counted after 15 minutes", arguments: [899_999, 900_000] as [Int64])
    func duration(milliseconds: Int64) async throws {
        var responses = ResponseStream(maxMessageSize: 512) { [time] _ in
            time.milliseconds.store(milliseconds, ordering: .relaxed)
        }
        try? await handler.respond(to: request(.axfr), on: &responses)
        let values = handler.counters.values
        let isAborted = milliseconds >= 900_000
        #expect(values.aborted == (isAborted ? 1 : 0) && values.completed[.axfr] == (isAborted ? nil : 1))
        #expect(values.records > 0 && values.active == 0)
    }

    @Test("While 256 SOA queries wait for a current serial, further ones do not wait and are counted")
    func waitingQueries() async throws {
        let (query, gate) = (try request(.soa), DispatchSemaphore(value: 0))
        defer { gate.signal() }
        time.gate.withLock { $0 = gate }
        var queries = [Task { await handler.prepare(toResolve: query) }]
        while time.gate.withLock({ $0 != nil }) { try await Task.sleep(for: .milliseconds(1)) }
        queries += (0..<256).map { _ in Task { await handler.prepare(toResolve: query) } }
        while publisher.waitingCount < 256 { try await Task.sleep(for: .milliseconds(1)) }
        #expect(handler.counters.values.unsynchronizedQueries == 0)
        await handler.prepare(toResolve: query)
        #expect(handler.counters.values.unsynchronizedQueries == 1)
        gate.signal()
        for query in queries { await query.value }
    }

    @Test("An SOA query gets the last published serial if the snapshots take too long")
    func slowSnapshots() async throws {
        let (query, gate) = (try request(.soa), DispatchSemaphore(value: 0))
        defer { gate.signal() }
        await handler.prepare(toResolve: query)
        time.gate.withLock { $0 = gate }
        await handler.prepare(toResolve: query)
        #expect(handler.counters.values.unsynchronizedQueries == 1)
    }

    @Test("Only the serials of the first 8 zones are gossiped, and the others are reissued as with an external store")
    func gossipedZones() throws {
        let zones = try (1...9).map { try OwnerName("zone\($0).example") }
        var gossip = SerialTable(topology: .gossip(marker: 1), refresh: 60_000, saved: [:])
        var external = SerialTable(topology: .uncoordinated(marker: 1), refresh: 60_000, saved: [:])
        for zone in zones {
            gossip.add(zone, now: time.clock.now)
            external.add(zone, now: time.clock.now)
        }
        #expect(zones.filter { gossip.tag.reports(for: $0).isEmpty } == [zones[8]])
        #expect(zones.filter { gossip[$0]?.policy == external[$0]?.policy } == [zones[8]])
    }
}
