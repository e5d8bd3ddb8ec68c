import Cryptography
import DNSServer
import DNSWire
import Logging
import Persistence
import RegistryStore
import Synchronization
import TSIG

@testable import DNSUpdate

/// An update handler with a real registry and view. The key `dhcp` may update `lan.test` and `10.in-addr.arpa`.
final class UpdateHarness: Sendable {
    /// Persists every write immediately, unless it is failing or stalled.
    final class Disk: RegistryDurability {
        let isFailing = Atomic(false)
        let position = 0
        let hasRoom = true
        /// The writers that wait for `resume`, or nil if the disk is not stalled.
        let stalled = Mutex<[@Sendable (RegistryError?) -> Void]?>(nil)

        var isSettled: Bool { !isFailing.load(ordering: .relaxed) && stalled.withLock { $0 == nil } }

        func resume() { for done in stalled.withLock({ $0.take() }) ?? [] { done(nil) } }

        func waitForRoom() {}

        func whenSettled(_ done: @escaping @Sendable (RegistryError?) -> Void) {
            guard stalled.withLock({ $0?.append(done) == nil }) else { return }
            done(isSettled ? nil : .unavailable(reason: "the disk is full", retryAfterSeconds: 1))
        }
    }

    static let unixSeconds: Int64 = 1_700_000_000

    let registry: Registry
    let view: DNSView
    let handler: UpdateHandler
    let disk: Disk
    private let key: TSIGKey
    private let lastID = Atomic<UInt16>(0)

    init(
        capacity: Int = UpdateLog.defaultCapacity, limits: RegistryLimits = RegistryLimits(),
        monotonicMilliseconds: @escaping @Sendable () -> Int64 = { 1000 }
    ) throws {
        let clock = RegistryClock(
            monotonicMilliseconds: monotonicMilliseconds, unixMilliseconds: { Self.unixSeconds * 1000 })
        let (domain, nested) = (try OwnerName("test"), try OwnerName("team.lan.test"))
        let tenants = [Tenant(.default, domain: domain), Tenant(Namespace("team"), domain: nested)]
        let layout = KeyLayout(prefix: "skydns", domain: domain, tenants: tenants.map { ($0.namespace, $0.domains) })
        let registry = Registry(layout: layout, node: "test", origin: 1, limits: limits, clock: clock)
        let view = DNSView(
            configuration: ViewConfiguration(tenants[0], others: [tenants[1]]), layout: layout, clock: clock)
        registry.addObserver(view)
        let key = TSIGKey(name: try OwnerName("dhcp"), algorithm: .sha256, secret: SecretBytes("secret".utf8))
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let log = UpdateLog(registry: registry, capacity: capacity)
        disk = Disk()
        let writer = DurableWriter(registry: registry, durability: disk)
        handler = UpdateHandler(
            processor: UpdateProcessor(writer: writer, log: log, clock: clock) {
                view.contents(at: $0, deadlines: registry.deadlines, includesRRsets: $1)
            },
            keyring: TSIGKeyring(keys: [key], logger: logger) { Self.unixSeconds },
            policy: UpdatePolicy(grants: ["dhcp=lan.test", "dhcp=10.in-addr.arpa"].compactMap(UpdateGrant.parse)),
            logger: logger)
        (self.registry, self.view, self.key) = (registry, view, key)
    }

    /// Encodes an update. Records are separated by semicolons, and have the form `NAME CLASS TYPE TTL [DATA]`. A name
    /// without a final dot is relative to `lan.test`.
    func message(
        if prerequisites: String = "", _ updates: String = "", zone: String = "test", isSigned: Bool = true
    ) throws -> [UInt8] {
        func number(_ value: some BinaryInteger) -> [UInt8] { [UInt8(value >> 8 & 255), UInt8(Int(value) & 255)] }
        let sections = [prerequisites, updates].map { $0.split(separator: ";") }
        var bytes = number(lastID.add(1, ordering: .relaxed).newValue)
        for field in [0x2800, 1, sections[0].count, sections[1].count, 0] { bytes += number(field) }
        bytes += try OwnerName(zone).wire + [0, 6, 0, 1]
        for record in sections.joined() {
            let fields = record.split(separator: " ", maxSplits: 4).map(String.init)
            let type = RRType(name: fields[2]) ?? .any
            let rrClass: RRClass = fields[1] == "IN" ? .in : fields[1] == "ANY" ? .any : RRClass.none
            let rdata = fields.count > 4 ? try RecordText.parse(type: type, text: fields[4]) : []
            bytes += try Self.name(fields[0]).wire
            for field in [Int(type.rawValue), Int(rrClass.rawValue), 0, Int(fields[3]) ?? 0, rdata.count] {
                bytes += number(field)
            }
            bytes += rdata
        }
        return isSigned ? TSIGRequest(signing: bytes, with: key, now: Self.unixSeconds).bytes : bytes
    }

    func send(_ message: [UInt8]) async throws -> RCODE {
        let request = HandlerRequest(bytes: message, client: IPAddress(octets: []), isTCP: false)
        guard request.parsed.disposition == .notImp else { return request.parsed.disposition.rcode }
        var responses = ResponseStream(maxMessageSize: 512, writer: nil)
        try await handler.respond(to: request, on: &responses)
        return try Message(reading: responses.first ?? []).rcode
    }

    @discardableResult
    func update(if prerequisites: String = "", _ updates: String = "", zone: String = "test") async throws -> RCODE {
        try await send(message(if: prerequisites, updates, zone: zone))
    }

    /// The dynamic records at a name, as sorted `TYPE TTL DATA` items separated by semicolons.
    func records(_ name: String) throws -> String {
        registry.dynamicRecords(at: try Self.name(name), in: .default)
            .map { "\($0.type) \($0.ttl) \($0.dataText)" }.sorted().joined(separator: "; ")
    }

    /// Registers an address at a name below `lan.test`, as an etcd client does.
    func register(_ label: String, _ address: String) throws {
        let (key, value) = (Array("/skydns/test/lan/\(label)".utf8), Array(#"{"host":"\#(address)"}"#.utf8))
        try registry.apply([.put(namespace: .default, key: key, value: .bytes(value), lease: .permanent)])
    }

    private static func name(_ text: String) throws -> OwnerName {
        try DomainName(text.hasSuffix(".") ? text : text + ".lan.test").folded
    }
}
