import DNSServer
import DNSWire
import Logging
import RegistryStore
import Synchronization
import TSIG

/// Serves AXFR (RFC 5936) and IXFR (RFC 1995), and makes SOA queries wait until the serial covers the latest changes.
final class TransferHandler: MessageHandler {
    /// What the handler needs while transfers are enabled.
    struct Source: Sendable {
        let publisher: ZonePublisher
        let rules: [TransferRule]
    }

    private struct DeadlineError: Error, CustomStringConvertible {
        var description: String { "the transfer took more than \(TransferHandler.maxDuration / 60_000) minutes" }
    }

    static let maxTransfers = 16
    /// The longest that a transfer may take, in milliseconds.
    static let maxDuration: Int64 = 15 * 60_000
    /// Further SOA queries get the last published serial, so that a flood cannot fill the queue of deferred queries.
    static let maxWaitingQueries = 256
    /// After this time, an SOA query gets the last published serial too, so that a large zone cannot delay the others.
    static let maxQueryDelay = Duration.seconds(1)

    let counters = TransferCounters()
    private let source = Mutex<Source?>(nil)
    /// Remains set, so that an SOA query that was accepted just before transfers were disabled is still answered.
    private let handlesSOAQueries = Atomic(false)
    private let serials: SerialStore
    private let keyring: TSIGKeyring
    private let clock: RegistryClock
    private let logger: Logger
    private let warnings: RateLimitedLog

    init(serials: SerialStore, keyring: TSIGKeyring, clock: RegistryClock, logger: Logger) {
        self.serials = serials
        self.keyring = keyring
        self.clock = clock
        self.logger = logger
        warnings = RateLimitedLog(logger, clock: keyring.clock)
    }

    /// Enables transfers, or disables them if `next` is nil. Transfers in progress continue.
    func use(_ next: Source?) {
        source.withLock { $0 = next }
        if next != nil { handlesSOAQueries.store(true, ordering: .relaxed) }
    }

    func accepts(_ query: ParsedQuery) -> Bool {
        guard query.opcode == .query, query.qclass == .in else { return false }
        if query.qtype == .soa { return query.disposition == .answer && handlesSOAQueries.load(ordering: .relaxed) }
        return (query.qtype == .axfr || query.qtype == .ixfr) && source.withLock { $0 != nil }
    }

    func prepare(toResolve request: HandlerRequest) async {
        let parsed = request.parsed
        guard parsed.qtype == .soa, let publisher = source.withLock({ $0?.publisher }),
            let apex = try? OwnerName(wire: Array(request.bytes[QueryParser.nameOffset...].prefix(parsed.nameLength))),
            publisher.snapshotter.isTransferable(apex), publisher.snapshotter.allows(request.client, toQuery: apex)
        else { return }
        guard publisher.waitingCount < Self.maxWaitingQueries else {
            return counters.update { $0.unsynchronizedQueries += 1 }
        }
        guard publisher.hasVersion(of: apex) else { return _ = await publisher.currentVersion(of: apex) }
        // A refresh cannot be cancelled, so it continues in its own task.
        let (results, result) = AsyncStream.makeStream(of: Bool.self)
        Task {
            _ = await publisher.currentVersion(of: apex)
            result.yield(true)
        }
        let timer = Task {
            try await Task.sleep(for: Self.maxQueryDelay)
            result.yield(false)
        }
        defer { timer.cancel() }
        if await results.first(where: { _ in true }) == false { counters.update { $0.unsynchronizedQueries += 1 } }
    }

    func respond(to raw: HandlerRequest, on responses: inout ResponseStream) async throws {
        if raw.parsed.qtype == .soa {
            let response = await raw.resolve(raw.bytes)
            if !response.isEmpty { try await responses.send(response) }
            return
        }
        let parsed: TransferRequest?
        switch try await keyring.authenticate(raw, on: &responses) {
        case .rejected: return
        case .unsigned: parsed = TransferRequest(raw, unsigned: raw.bytes, key: nil)
        case .signed(let session):
            parsed = TransferRequest(raw, unsigned: session.unsignedRequest, key: session.keyName)
        }
        guard raw.parsed.ednsVersion == 0 else { return try await responses.send(raw.emptyResponse(.badVers)) }
        do {
            guard let request = parsed else { throw TransferRefusal.malformed }
            try await serve(request, on: &responses)
        } catch let refusal as TransferRefusal {
            counters.update { $0.refused[refusal, default: 0] += 1 }
            var metadata = parsed?.logMetadata ?? ["client": "\(raw.client)"]
            metadata["reason"] = "\(refusal.explanation)"
            warnings.warning("zone transfer refused", metadata: metadata)
            try await responses.send(raw.emptyResponse(refusal.response.rcode, extended: refusal.response.extended))
        }
    }

    private func serve(_ request: TransferRequest, on responses: inout ResponseStream) async throws {
        let publisher = try authorize(request)
        let isStream = responses.allowsMultipleMessages
        guard isStream || request.clientSerial != nil else { throw TransferRefusal.needsTCP }
        guard counters.begin(limit: Self.maxTransfers) else { throw TransferRefusal.busy }
        defer { counters.update { $0.active -= 1 } }
        if let serial = request.clientSerial, !request.isSpoofable {
            // The client would discard a zone whose serial is not after its own.
            serials.withTable { table, _ in
                guard let counter = table[request.apex], counter.issued != serial, counter.isPlausible(serial) else {
                    return
                }
                table[request.apex]?.overtake(serial)
            }
        }
        guard let version = await publisher.currentVersion(of: request.apex) else { throw TransferRefusal.notLoaded }
        do {
            if isStream {
                try await stream(version, for: request, on: &responses)
            } else {
                try await sendSingleMessage(version, for: request, on: &responses)
            }
        } catch {
            counters.update { $0.aborted += 1 }
            warnings.warning(
                "zone transfer aborted", metadata: request.logMetadata.merging(["reason": "\(error)"]) { $1 })
            throw error
        }
    }

    /// Checks the client before the zone, so that a stranger cannot find out which zones exist.
    private func authorize(_ request: TransferRequest) throws(TransferRefusal) -> ZonePublisher {
        guard let source = source.withLock({ $0 }),
            source.rules.contains(where: { $0.allows(request.raw.client, signedWith: request.key) })
        else { throw .notAllowed }
        let zones = source.publisher.snapshotter
        guard zones.allows(request.raw.client, toQuery: request.apex) else { throw .restrictedNamespace }
        guard zones.isTransferable(request.apex) else { throw .unknownZone }
        return source.publisher
    }

    // MARK: Sending

    /// Encodes each message only after the kernel has accepted the previous one.
    private func stream(
        _ version: ZoneVersion, for request: TransferRequest, on responses: inout ResponseStream
    ) async throws {
        let start = clock.monotonicMilliseconds()
        let (kind, records) = version.response(toClientAt: request.clientSerial)
        var encoder = TransferEncoder(records, for: request, maxSize: responses.maxMessageSize)
        while !encoder.isFinished {
            guard clock.monotonicMilliseconds() - start < Self.maxDuration else { throw DeadlineError() }
            let (advanced, result) = await WorkQueue.encoding.run { [encoder] in
                var encoder = encoder
                let result = Result { try encoder.nextMessage() }
                return (encoder, result)
            }
            let (message, count) = (try result.get(), advanced.recordCount - encoder.recordCount)
            encoder = advanced
            try await responses.send(message)
            counters.update { ($0.records, $0.bytes) = ($0.records + count, $0.bytes + message.count) }
        }
        finish(kind, request, version, recordCount: encoder.recordCount)
    }

    /// Responds to IXFR over UDP or HTTPS. A response that does not fit is replaced by the SOA alone, which makes the
    /// client retry over TCP (RFC 1995 §2).
    private func sendSingleMessage(
        _ version: ZoneVersion, for request: TransferRequest, on responses: inout ResponseStream
    ) async throws {
        let maxSize = responses.maxMessageSize
        var (kind, records) = version.response(toClientAt: request.clientSerial)
        var encoder = TransferEncoder(records, for: request, maxSize: maxSize)
        var message = try? encoder.nextMessage()
        if !encoder.isFinished || message?.count ?? .max > maxSize {
            (kind, records) = version.response(toClientAt: version.serial)
            encoder = TransferEncoder(records, for: request, maxSize: maxSize)
            // A client with a later serial would otherwise conclude that it is up to date.
            if request.clientSerial?.isAfter(version.serial) == true { encoder.flags.insert(.truncated) }
            message = try encoder.nextMessage()
        }
        guard let message else { return }
        try await responses.send(message)
        counters.update { ($0.records, $0.bytes) = ($0.records + encoder.recordCount, $0.bytes + message.count) }
        finish(kind, request, version, recordCount: encoder.recordCount)
    }

    private func finish(_ kind: TransferKind, _ request: TransferRequest, _ version: ZoneVersion, recordCount: Int) {
        counters.update { $0.completed[kind, default: 0] += 1 }
        let details: Logger.Metadata = [
            "type": "\(kind.rawValue)", "serial": "\(version.serial)", "records": "\(recordCount)",
        ]
        // A busy registry sends differences every second.
        let isRoutine = kind == .ixfr || kind == .soa || !request.raw.isTCP
        logger.log(
            level: isRoutine ? .debug : .info, "zone transferred", metadata: request.logMetadata.merging(details) { $1 }
        )
    }
}
