import DNSServer
import DNSWire
import Logging
import Metrics
import RegistryStore
import Synchronization
import TSIG

/// Authenticates update messages, responds to them, and counts and logs their results.
final class UpdateHandler: MessageHandler {
    struct Counts: MetricSet {
        static let metricPrefix: String = "regdns_update_"
        private static let records: MetricDescriptor = .counter(
            "records", "Records that dynamic updates added or removed.", by: "change")

        /// The responses to updates that were unsigned or had a valid signature, including replays.
        var responses: [RCODE: Int] = [:]
        @Metric(.counter("replays", "Repeated updates that got their first result.")) var replays = 0
        @Metric(records["added"]) var written = 0
        @Metric(records["removed"]) var removed = 0
    }

    /// The most records that one log line lists.
    private static let maxLoggedRecords = 8

    let processor: UpdateProcessor
    let keyring: TSIGKeyring
    let policy: Mutex<UpdatePolicy>
    let counts = Mutex(Counts())
    private let logger: Logger
    /// Unsigned requests have their own limit, so that a flood of them does not hide the problems of real clients.
    private let unsignedLog, rejectionLog: RateLimitedLog

    init(processor: UpdateProcessor, keyring: TSIGKeyring, policy: UpdatePolicy, logger: Logger) {
        self.processor = processor
        self.keyring = keyring
        self.policy = Mutex(policy)
        self.logger = logger
        unsignedLog = RateLimitedLog(logger, clock: keyring.clock)
        rejectionLog = RateLimitedLog(logger, clock: keyring.clock)
    }

    /// A server with neither keys nor a policy does not implement updates.
    var isEnabled: Bool { keyring.keyCount > 0 || policy.withLock { !$0.grants.isEmpty } }

    func accepts(_ query: ParsedQuery) -> Bool { query.opcode == .update && isEnabled }

    func respond(to request: HandlerRequest, on responses: inout ResponseStream) async throws {
        var rcode = RCODE.refused
        var extendedError: ExtendedErrorCode? = .prohibited
        var text: String?
        switch try await keyring.authenticate(request, on: &responses) {
        case .rejected: return
        case .unsigned:
            unsignedLog.warning(
                "DNS update rejected",
                metadata: Self.metadata(request, key: nil, UpdateRejection(rcode, "the update has no TSIG signature")))
        case .signed(let session):
            let author = WriteAuthor(
                api: "dns-update", client: "\(request.client)", subject: session.keyName.textWithoutFinalDot)
            (rcode, extendedError, text) = await author.finishing { await process(request, session) }
        }
        counts.withLock { [rcode] in $0.responses[rcode, default: 0] += 1 }
        try await responses.send(
            request.emptyResponse(rcode, extended: extendedError, text: text, maxSize: responses.maxMessageSize))
    }

    private func process(_ request: HandlerRequest, _ session: TSIGSession) async -> (
        RCODE, ExtendedErrorCode?, text: String?
    ) {
        let key = session.keyName
        do {
            switch try await processor.process(session, policy: policy.withLock { $0 }) {
            case .replayed(let rcode):
                counts.withLock { $0.replays += 1 }
                logger.debug("DNS update repeated", metadata: Self.metadata(request, key: key))
                return (rcode, nil, nil)
            case .applied(let written, let removed):
                counts.withLock {
                    $0.written += written.count
                    $0.removed += removed.count
                }
                let changes: Logger.Metadata = ["added": "\(Self.list(written))", "removed": "\(Self.list(removed))"]
                logger.info("DNS update applied", metadata: Self.metadata(request, key: key).merging(changes) { $1 })
                return (.noError, nil, nil)
            }
        } catch {
            let metadata = Self.metadata(request, key: key, error)
            if error.isPrerequisiteFailure {
                logger.info("DNS update prerequisite not met", metadata: metadata)
            } else {
                rejectionLog.warning("DNS update rejected", metadata: metadata)
            }
            return (error.rcode, error.extendedError, error.extraText)
        }
    }

    private static func metadata(
        _ request: HandlerRequest, key: OwnerName?, _ rejection: UpdateRejection? = nil
    ) -> Logger.Metadata {
        var metadata: Logger.Metadata = ["client": "\(request.client)"]
        let zone = request.bytes.dropFirst(QueryParser.nameOffset).prefix(request.parsed.nameLength)
        if let zone = try? DomainName(wire: Array(zone)) { metadata["zone"] = "\(zone.folded)" }
        if let key { metadata["key"] = "\(key.textWithoutFinalDot)" }
        if let rejection {
            metadata["rcode"] = "\(rejection.rcode)"
            metadata["reason"] = "\(rejection.reason)"
        }
        return metadata
    }

    /// Lists names and types. The data is omitted, because TXT records hold tokens.
    private static func list(_ records: [DynamicRecord]) -> Logger.MetadataValue {
        var items = records.prefix(maxLoggedRecords).map { "\($0.owner) \($0.type)" }.sorted()
        if records.count > items.count { items.append("\(records.count - items.count) more") }
        return .string(items.isEmpty ? "none" : items.joined(separator: ", "))
    }
}

extension HandlerRequest {
    /// Like `emptyResponse(_:extended:)`, with `text` as the extended error's EXTRA-TEXT (RFC 8914 §2). The text is
    /// omitted if the response would exceed `maxSize` bytes.
    fileprivate func emptyResponse(_ rcode: RCODE, extended: ExtendedErrorCode?, text: String?, maxSize: Int) -> [UInt8]
    {
        var response = emptyResponse(rcode, extended: extended)
        // The additional section is empty unless the client uses EDNS.
        guard let text, extended != nil, response[11] == 1, response.count + text.utf8.count <= maxSize else {
            return response
        }
        // The response ends with RDLENGTH and the option's code, length and error code, of two bytes each.
        for (offset, length) in [(response.count - 8, 6 + text.utf8.count), (response.count - 4, 2 + text.utf8.count)] {
            response[offset] = UInt8(truncatingIfNeeded: length >> 8)
            response[offset + 1] = UInt8(truncatingIfNeeded: length)
        }
        return response + text.utf8
    }
}
