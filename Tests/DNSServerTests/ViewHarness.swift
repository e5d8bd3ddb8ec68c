import DNSWire
import RegistryStore
import Synchronization

@testable import DNSServer
@testable import HTTPAdmin
@testable import SignedResponses

/// A registry with a view and one engine, on a manual clock.
/// SAFETY: registry, view and time are thread-safe; the engine is used by one task (`anotherReader` for more).
final class ViewHarness: @unchecked Sendable {
    let registry: Registry
    let view: DNSView
    let engine: EngineBox
    /// Starts without limits, because tests send many queries from a public address while the clock stands still.
    let protection: ResponseProtection
    private let udpSizes: UDPSizes
    private let gaps = Completeness()

    /// - Parameters:
    ///   - isMirror: Whether the registry mirrors an external store.
    ///   - observer: An observer that is notified before the view.
    ///   - responseBytes: The memory limit for cached responses, in bytes.
    init(
        domain: String = "skydns.local", isMirror: Bool = false, udpSizes: UDPSizes = UDPSizes(),
        observer: (any RegistryObserver)? = nil, responseBytes: Int = AnswerMemory.defaultLimit,
        _ change: (inout ViewConfiguration) -> Void = { _ in }
    ) throws {
        self.udpSizes = udpSizes
        let time = Time()
        protection = ResponseProtection(
            ProtectionConfiguration(amplificationLimit: 0), server: .init(nodeName: "test", udpSizes: udpSizes),
            clock: time.clock)
        let name = try OwnerName(domain)
        var configuration = ViewConfiguration(Tenant(.default, domain: name))
        configuration.forwards = false
        change(&configuration)
        let tenants = [configuration.tenant] + configuration.otherTenants
        registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: name, tenants: tenants.map { ($0.namespace, $0.domains) }),
            node: "test", origin: 1, clock: time.clock, isMirror: isMirror)
        view = DNSView(
            configuration: configuration, layout: registry.layout, seed: 7, responseBytes: responseBytes,
            clock: time.clock)
        view.serveSignatures()
        if let observer { registry.addObserver(observer) }
        registry.addObserver(view)
        guard
            let engine = AnswerEngine(
                view: view, deadlines: registry.deadlines, stubs: nil, udpSizes: udpSizes, version: "test",
                protection: protection)
        else { throw HarnessError.noReader }
        self.engine = EngineBox(engine)
        self.time = time
    }

    /// Opens or closes a gap in the view only.
    func set(_ gap: Completeness.Gap, to isOpen: Bool) {
        gaps.set(gap, to: isOpen)
        view.follow(gaps)
    }

    private init(sharing other: ViewHarness) throws {
        udpSizes = other.udpSizes
        registry = other.registry
        view = other.view
        time = other.time
        protection = other.protection
        guard
            let engine = AnswerEngine(
                view: view, deadlines: registry.deadlines, stubs: nil, udpSizes: udpSizes, version: "test",
                protection: protection)
        else { throw HarnessError.noReader }
        self.engine = EngineBox(engine)
    }

    /// Returns a harness with the same registry and view but its own engine. Use one per task.
    func anotherReader() throws -> ViewHarness { try ViewHarness(sharing: self) }

    /// A slow-query queue with an engine of its own, on the harness's clock.
    func slowQueries() throws -> SlowQueryQueue {
        SlowQueryQueue(engine: try anotherReader().engine, totals: EngineTotals(), clock: time.clock)
    }

    enum HarnessError: Error { case noReader, silence, deferred }

    final class Time: Sendable {
        private let value = Mutex<Int64>(1_000_000)
        var milliseconds: Int64 { value.withLock { $0 } }
        func advance(_ by: Int64) { value.withLock { $0 += by } }

        var clock: RegistryClock {
            RegistryClock(
                monotonicMilliseconds: { self.milliseconds },
                unixMilliseconds: { 1_700_000_000_000 + self.milliseconds })
        }
    }
    let time: Time

    /// Advances the clock and expires the leases that are due.
    func advance(seconds: Int64) {
        time.advance(seconds * 1000)
        _ = registry.expireDue()
    }

    /// Writes a key as the etcd APIs do.
    func put(
        _ key: String, _ value: String, leaseSeconds: Int64? = nil, in namespace: Namespace = .default
    ) throws {
        _ = try registry.apply([
            .put(
                namespace: namespace, key: Array(key.utf8), value: .bytes(Array(value.utf8)),
                lease: leaseSeconds.map { .own(milliseconds: $0 * 1000) } ?? .permanent)
        ])
    }

    func delete(_ key: String, in namespace: Namespace = .default) throws {
        _ = try registry.apply([.delete(namespace: namespace, key: Array(key.utf8))])
    }

    /// Registers an instance as the HTTP APIs do.
    func register(
        _ service: String, _ id: String, host: ServiceHost, port: Int = 80, tags: [String] = [], status: String = "UP",
        type: String = "tcp", leaseSeconds: Int64 = 30, in namespace: Namespace = .default
    ) throws {
        let instance = InstanceAttributes(
            service: service, id: id, tags: tags, status: status, endpointType: type, endpoint: "endpoint")
        _ = try registry.apply([
            .put(
                namespace: namespace, key: registry.layout.primaryKey(service: service, id: id),
                value: .registration(Registration(host: host, port: port, instance: instance)),
                lease: .own(milliseconds: leaseSeconds * 1000))
        ])
    }

    struct Answer {
        var rcode: RCODE
        var flags: MessageFlags
        var octets: Int
        var question: DomainName?
        var answers: [ResourceRecord] = []
        var authorities: [ResourceRecord] = []
        var additionals: [ResourceRecord] = []
        var hasOPT = false
        /// The OPT record's options in wire format.
        var options: [UInt8] = []

        /// `owner type rdata` of the answers, sorted.
        var texts: [String] { answers.map(ViewHarness.text).sorted() }
    }

    static func text(_ record: ResourceRecord) -> String {
        "\(record.owner) \(record.type.name) \(RecordText.format(type: record.type, rdata: record.rdata))"
    }

    /// - Parameters:
    ///   - client: The client's address, as 4 or 16 bytes.
    ///   - others: Supplies upstream responses for external names.
    ///   - notes: Bypasses the cache and records an explanation.
    func sendQuery(
        _ name: String, _ type: RRType, edns: Int? = nil, tcp: Bool = false, client: [UInt8] = [192, 0, 2, 1],
        others: ((ExternalQuestion) -> ExternalAnswer)? = nil, notes: AnswerNotes? = nil
    ) throws -> Answer {
        var query: [UInt8] = [0x12, 0x34, 1, 0, 0, 1, 0, 0, 0, 0, 0, edns == nil ? 0 : 1]
        query += try DomainName(name).wire
        query += [UInt8(type.rawValue >> 8), UInt8(type.rawValue & 255), 0, 1]
        if let edns { query += [0, 0, 41, UInt8(edns >> 8), UInt8(edns & 255), 0, 0, 0, 0, 0, 0] }
        engine.value.enter(now: time.milliseconds, unixSeconds: 1_700_000_000)
        defer { engine.value.leave() }
        let client = IPAddress(octets: client)
        var outcome =
            notes.map { engine.explain(query, externals: [:], notes: $0) }
            ?? engine.answer(query, transport: tcp ? .tcp : .udp, client: client)
        var known: [ExternalQuestion: ExternalAnswer] = [:]
        while let others, case .deferred(.external(let missing)) = outcome {
            let questions = missing.questions
            for question in questions { known[question] = others(question) }
            outcome = engine.answer(query, externals: known, transport: tcp ? .tcp : .udp, client: client)
        }
        switch outcome {
        case .response(let bytes): return try Self.parse(bytes)
        case .drop: throw HarnessError.silence
        case .deferred: throw HarnessError.deferred
        }
    }

    static func parse(_ octets: [UInt8]) throws -> Answer {
        var reader = try MessageReader(octets)
        var answer = Answer(rcode: reader.flags.headerRCODE, flags: reader.flags, octets: octets.count)
        answer.question = try reader.nextQuestion()?.name
        while let found = try reader.nextRecord() {
            if found.record.type == .opt {
                answer.hasOPT = true
                answer.options = found.record.rdata
                continue
            }
            switch found.section {
            case .answer: answer.answers.append(found.record)
            case .authority: answer.authorities.append(found.record)
            case .additional: answer.additionals.append(found.record)
            }
        }
        return answer
    }
}
