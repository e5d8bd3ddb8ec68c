import Logging
import RegistryStore
import Synchronization

/// Logs the deletes, drains and policy changes that clients request from this node, whether or not the history works.
final class AuditLog: Sendable {
    /// The most lines per call of `flush`, in total and for one tenant.
    static let maxLines: Int = 100
    static let maxTenantLines: Int = 20

    private struct State {
        /// A line covers what one request did to the instances of one service.
        var lines: [(first: PendingChange, count: Int)] = []
        var tenantLines: [String: Int] = [:]
        var suppressed: Int = 0
    }

    /// Yields when there is something to flush.
    let arrivals: AsyncStream<Void>
    private let continuation: AsyncStream<Void>.Continuation
    private let state = Mutex(State())
    private let totalSuppressed = Atomic<Int>(0)
    private let logger: Logger

    init(logger: Logger) {
        self.logger = logger
        (arrivals, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    var suppressedCount: Int { totalSuppressed.load(ordering: .relaxed) }

    func add(_ pending: PendingChange) {
        let service: String? = pending.change.previous?.indexedService
        let tenant: String = pending.change.namespace.tenant
        state.withLock { state in
            if state.lines.isEmpty { continuation.yield() }
            let same: Int? = state.lines.lastIndex {
                $0.first.author === pending.author && $0.first.change.previous?.indexedService == service
            }
            if let same, service != nil {
                state.lines[same].count += 1
            } else if state.lines.count < Self.maxLines, state.tenantLines[tenant, default: 0] < Self.maxTenantLines {
                state.tenantLines[tenant, default: 0] += 1
                state.lines.append((pending, 1))
            } else {
                state.suppressed += 1
            }
        }
    }

    /// Writes the lines since the last call. Call it at most once a second.
    func flush() {
        let taken: State = state.withLock { exchange(&$0, with: State()) }
        for (pending, count) in taken.lines { log(pending, count: count) }
        guard taken.suppressed > 0 else { return }
        totalSuppressed.add(taken.suppressed, ordering: .relaxed)
        logger.info("too many changes to log; see 'regdns history'", metadata: ["count": "\(taken.suppressed)"])
    }

    private func log(_ pending: PendingChange, count: Int) {
        guard let record = pending.record, let event = ChangeEvent.events(of: record).first else { return }
        let state: RecordedState = record.state
        var metadata: Logger.Metadata = [
            "namespace": "\(pending.change.namespace.tenant)", "client": "\(record.client)", "api": "\(record.api)",
        ]
        if let service = state.service {
            metadata["service"] = "\(service)"
        } else if !state.indexedName.isEmpty {
            metadata["name"] = "\(state.indexedName)"
        }
        if let id = state.instanceID { metadata["id"] = "\(id)" }
        if count > 1 { metadata["count"] = "\(count)" }
        if !record.subject.isEmpty { metadata["subject"] = "\(record.subject)" }
        if !record.note.isEmpty { metadata["reason"] = "\(record.note)" }
        if record.id != .min { metadata["history_id"] = "\(record.id)" }
        logger.info("\(state.instanceID == nil ? "" : "instance ")\(event.label)", metadata: metadata)
    }
}
