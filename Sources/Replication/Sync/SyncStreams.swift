import Logging
package import Memberlist
import NIOCore
package import RegistryStore
import Synchronization

/// Syncs registries between two nodes over gossip application streams, as the client (`pull`) and the server (`serve`).
///
/// Pages are built and merged in the calling task, never on the gossip event loop.
package final class SyncStreams: Sendable {
    let registry: Registry
    let settings: SyncSettings
    let environment: SyncEnvironment
    private let nodeName: String
    private let state = Mutex(State())

    private struct State {
        weak var node: GossipNode?
        var isStopped = false
        /// The current numbers of pulls, inbound streams and served sessions.
        var pulled = 0
        var streams = 0
        var served = 0
        var counters = SyncCounters()
        var handlers: [String: RequestHandler] = [:]
    }

    /// - Parameter node: The node name to send in hellos.
    package init(
        registry: Registry, node: String, settings: SyncSettings = SyncSettings(),
        environment: SyncEnvironment = SyncEnvironment()
    ) {
        self.registry = registry
        nodeName = node
        self.settings = settings
        self.environment = environment
    }

    /// Attaches the gossip node, which is held weakly. Until then, every sync fails with `stopped`.
    package func attach(_ node: GossipNode) { state.withLock { $0.node = node } }

    /// Rejects new pulls and responds to new requests with `bye`. Sessions in progress run to completion.
    package func stop() { state.withLock { $0.isStopped = true } }

    package var counters: SyncCounters { state.withLock { $0.counters } }

    /// Responds to the peers' requests about a topic.
    package func serve(_ topic: String, with handler: @escaping RequestHandler) {
        state.withLock { $0.handlers[topic] = handler }
    }

    func handler(of topic: String) -> RequestHandler? { state.withLock { $0.handlers[topic] } }

    var runningNode: GossipNode? { state.withLock { $0.isStopped ? nil : $0.node } }

    // MARK: Pulling

    /// Fetches and merges everything that the peer has and this node lacks.
    ///
    /// - Parameter isRepair: Requests the peer's full state and merges it regardless of the local causal context, to
    ///   fix `DigestVerdict.diverged`. Only one of the two nodes should repair at a time.
    /// - Returns: The result. Check its `state`, because a void (invalidated) session must be repeated.
    /// - Throws: If the session did not finish. Pages already received remain applied.
    package func pull(from peer: GossipAddress, isRepair: Bool = false) async throws(SyncStreamError) -> SyncReport {
        let node = try beginPull()
        let start = environment.clock.monotonicMilliseconds()
        do throws(SyncStreamError) {
            var report = try await withLink(to: peer, over: node, settings) { [self] link, hello in
                try await runSession(over: link, from: hello, isRepair: isRepair)
            }
            report.milliseconds = environment.clock.monotonicMilliseconds() &- start
            endPull(after: report.milliseconds) { side in
                side.add(report.state)
                side.resets += report.wasReset ? 1 : 0
                side.repairs += report.wasRepair ? 1 : 0
            }
            return report
        } catch {
            endPull(after: environment.clock.monotonicMilliseconds() &- start) { side in
                if case .busy = error { side.busy += 1 } else { side.aborted += 1 }
            }
            recordFailure(error, peer: peer)
            throw error
        }
    }

    /// Fetches only the peer's hello, with its identity and digest.
    ///
    /// - Parameter timeout: The timeout in milliseconds. Defaults to `SyncSettings.stallMilliseconds`.
    package func greet(_ peer: GossipAddress, timeout: Milliseconds? = nil) async throws(SyncStreamError) -> HelloFrame
    {
        guard let node = runningNode else { throw .stopped }
        do {
            let isSealed = try await !node.keys().isEmpty
            return try await node.withStream(
                to: peer, first: makeHandshake(isSealed: isSealed).bytes, timeout: timeout ?? settings.stallMilliseconds
            ) { stream in try SyncHandshake.read(stream.first) }
        } catch {
            throw SyncStreamError(error)
        }
    }

    private func beginPull() throws(SyncStreamError) -> GossipNode {
        try state.withLock { state throws(SyncStreamError) in
            guard let node = state.node, !state.isStopped else { throw .stopped }
            guard state.pulled < settings.maxPulls else {
                state.counters.locallyBusy += 1
                state.counters.pulled.busy += 1
                throw .locallyBusy
            }
            state.pulled += 1
            state.counters.pulled.started += 1
            return node
        }
    }

    private func endPull(after milliseconds: Int64, _ count: (inout SyncCounters.Side) -> Void) {
        state.withLock { state in
            state.pulled -= 1
            state.counters.pulled.milliseconds += milliseconds
            count(&state.counters.pulled)
        }
    }

    /// Opens a stream, and runs `body` with the peer's hello under the timeouts of `limits`.
    func withLink<Value: Sendable>(
        to peer: GossipAddress, over node: GossipNode, _ limits: SyncSettings,
        _ body: @escaping @Sendable (SyncLink, HelloFrame) async throws -> Value
    ) async throws(SyncStreamError) -> Value {
        do {
            let isSealed = try await !node.keys().isEmpty
            let handshake = makeHandshake(isSealed: isSealed)
            return try await node.withStream(
                to: peer, first: handshake.bytes, timeout: limits.stallMilliseconds
            ) { [self] stream in
                let hello = try SyncHandshake.read(stream.first)
                let ciphers = try handshake.agree(with: stream.first, isDialler: true, label: node.label)
                let watchdog = SyncWatchdog(limits, environment)
                return try await watchdog.run { [self] in
                    let link = link(stream, ciphers, maxMessageBytes: settings.maxResponseBytes, watchdog)
                    return try await body(link, hello)
                }
            }
        } catch {
            throw Task.isCancelled ? .cancelled : SyncStreamError(error)
        }
    }

    /// Sends the sync request (`WantFrame`) and merges the pages of the response.
    private func runSession(over link: SyncLink, from hello: HelloFrame, isRepair: Bool) async throws -> SyncReport {
        var report = SyncReport(peer: hello)
        var session = registry.beginSession(isRepair: isRepair, mayBuffer: true)
        // Apply buffered pages even if the session fails.
        defer { registry.applyBuffered(of: &session) }
        let number = UInt64.random(in: .min ... .max)
        let want = WantFrame(session: number, context: session.rows)
        try await link.send(Frame(.want(want), extensions: isRepair ? [.repair] : []))
        while let frame = try await link.receive() {
            switch frame.body {
            case .page(number, let page):
                let progress: SyncProgress
                do throws(SyncError) {
                    progress = try registry.receive(page, in: &session)
                } catch {
                    throw SyncStreamError.page(error)
                }
                report.add(page, progress)
                count { counters in
                    counters.pulled.pages += 1
                    counters.pulled.operations += page.operations.count
                }
                guard progress.state == .open else {
                    (report.bytesIn, report.bytesOut) = (link.bytesIn, link.bytesOut)
                    return report
                }
                // `receive` does not suspend while pages are buffered, and the pool may have only one or two threads.
                await Task.yield()
            case .page: throw SyncStreamError.otherSession
            case .bye(let bye) where bye.reason == .busy:
                throw SyncStreamError.busy(retryMilliseconds: min(bye.retryMilliseconds, settings.maxRetryMilliseconds))
            case .bye(let bye): throw SyncStreamError.bye(bye.reason)
            default: throw SyncStreamError.unexpected(frame.name)
            }
        }
        throw SyncStreamError.closed
    }

    // MARK: Shared helpers

    func count(_ body: (inout SyncCounters) -> Void) { state.withLock { body(&$0.counters) } }

    func recordFailure(_ failure: SyncStreamError, peer: GossipAddress) {
        count { $0.count(failure) }
        environment.logger.debug("sync stream failed", metadata: ["address": "\(peer)", "reason": "\(failure)"])
    }

    /// Starts a handshake whose hello carries the current digest. `isSealed` is whether the stream will be encrypted.
    func makeHandshake(isSealed: Bool) -> SyncHandshake {
        let digest = registry.digest()
        let frame = DigestFrame(
            clock: environment.clock.unixMilliseconds(), summary: digest.summary, origins: digest.origins)
        return SyncHandshake.fresh(node: nodeName, origin: registry.origin, digest: frame, isSealed: isSealed)
    }

    func link(
        _ stream: GossipStream, _ ciphers: (sends: SyncCipher, receives: SyncCipher), maxMessageBytes: Int,
        _ watchdog: SyncWatchdog
    ) -> SyncLink {
        SyncLink(stream, ciphers, maxMessageBytes: maxMessageBytes, watchdog: watchdog) { event in
            self.count { counters in
                switch event {
                case .bytesIn(let byteCount): counters.bytesIn += byteCount
                case .bytesOut(let byteCount): counters.bytesOut += byteCount
                case .unknownFrame: counters.unknownFrames += 1
                }
            }
        }
    }

    // MARK: Limits of the serving side

    /// Reserves a slot for an inbound stream, or returns nil at the limit. `endStream` releases it.
    func beginStream() throws(SyncStreamError) -> GossipNode? {
        try state.withLock { state throws(SyncStreamError) in
            guard let node = state.node else { throw .stopped }
            guard state.streams < settings.maxStreams else {
                state.counters.streamsBeyondLimit += 1
                return nil
            }
            state.streams += 1
            return node
        }
    }

    func endStream() { state.withLock { $0.streams -= 1 } }

    /// Reserves a session slot, or returns the `bye` to send instead. `endSession` releases it.
    func beginSession() -> ByeFrame? {
        state.withLock { state in
            guard !state.isStopped else { return ByeFrame(reason: .stopping) }
            guard state.served < settings.maxServedSessions else {
                state.counters.served.busy += 1
                return ByeFrame(reason: .busy, retryMilliseconds: settings.retryMilliseconds)
            }
            state.served += 1
            state.counters.served.started += 1
            return nil
        }
    }

    func endSession(after milliseconds: Int64, _ count: (inout SyncCounters.Side) -> Void) {
        state.withLock { state in
            state.served -= 1
            state.counters.served.milliseconds += milliseconds
            count(&state.counters.served)
        }
    }
}

extension SyncCounters.Side {
    fileprivate mutating func add(_ state: SyncProgress.State) {
        switch state {
        case .complete: completed += 1
        case .void: void += 1
        case .refused: refused += 1
        case .open: aborted += 1
        }
    }
}

extension SyncStreamError {
    /// Maps an error from the gossip node or its channels.
    init(_ error: any Error) {
        switch error {
        case let failure as SyncStreamError: self = failure
        case GossipNodeError.stopped: self = .stopped
        case GossipNodeError.busy: self = .locallyBusy
        case let error as GossipNodeError: self = .unreachable("\(error)")
        case is CancellationError: self = .cancelled
        case let error as StreamFrameDecoder.TooLong: self = .messageTooLong(limit: error.limit)
        case is ChannelError, is IOError: self = .closed
        default: self = .unreachable("\(error)")
        }
    }
}
