import EtcdMessages
import FoundationEssentials
import GRPC
import NIOCore
import RegistryStore

/// Handles one `Watch/Watch` call, in which the client creates and cancels watches. It is confined to the call's event
/// loop.
final class WatchStream: GRPCStreamHandler {
    private let stream: any GRPCServerStream
    private let hub: WatchHub
    private let context: V3Context
    private var watchers: [Int64: Watcher] = [:]
    private var nextID: Int64 = 0
    /// The unsynced watches, which are not in a hub group.
    private var unsynced: [Watcher] = []
    /// The number of progress requests waiting for unsynced watches to catch up.
    private var progressRequests = 0
    private var progressTicker: RepeatedTask?
    private var unread = UnreadResponseLimiter()
    /// Messages buffered until `flush`.
    private var outbox: [ByteBuffer] = []
    private var outboxBytes = 0
    private var hasUnflushed = false
    /// Whether `advanceLater` has scheduled a call to `advance` that has not run yet.
    private var willAdvance = false
    private var isClosed = false

    /// The outbox size above which it is written to the stream, so that `isWritable` accounts for it.
    private static let maxOutboxBytes = 65_536
    /// The number of chunks read for this stream before it yields the event loop.
    private static let chunksPerTurn = 16

    init(stream: any GRPCServerStream, hub: WatchHub, context: V3Context) {
        self.stream = stream
        self.hub = hub
        self.context = context
        context.metrics.count { $0.watchStreams += 1 }
    }

    // MARK: Client requests

    func received(_ message: ByteBuffer) {
        let request: EtcdWatchRequest
        do throws(GRPCStatus) {
            request = try Messages.read(message)
        } catch {
            return stream.finish(error)
        }
        switch request.requestUnion {
        case .createRequest(let create): self.create(create)
        case .cancelRequest(let cancel): self.cancel(cancel.watchID)
        case .progressRequest:
            hub.catchUp()
            progressRequests = min(progressRequests + 1, context.configuration.maxUnreadResponses)
            respondToProgressRequests()
        case nil: break
        }
        flush()
    }

    /// The client has half-closed the stream. Its watches continue.
    func endOfRequests() {}

    func becameWritable() {
        unread.reset()
        advance()
    }

    func closed() {
        guard !isClosed else { return }
        isClosed = true
        progressTicker?.cancel()
        hub.removeFutureStream(self)
        for watcher in watchers.values { hub.leave(watcher) }
        hub.release(watchers.count)
        watchers = [:]
        unsynced = []
        outbox = []
        context.metrics.count { $0.watchStreams -= 1 }
    }

    // MARK: Watches

    private func create(_ request: EtcdWatchCreateRequest) {
        // Catch up first, so that a watch from the current revision does not receive earlier changes.
        hub.catchUp()
        let keys = KeyRange(key: request.key.isEmpty ? Data([0]) : request.key, end: request.rangeEnd)
        guard !keys.isEmpty else { return rejectWatch("mvcc: watcher range is empty") }
        guard request.watchID == 0 || watchers[request.watchID] == nil else {
            return rejectWatch("mvcc: duplicate watch ID provided on the WatchStream")
        }
        guard watchers.count < context.configuration.maxWatchersPerStream, hub.admit() else {
            context.metrics.count { $0.watchersOverLimit += 1 }
            return rejectWatch("regdns: too many watches")
        }
        let id = request.watchID == 0 ? freshID() : request.watchID
        let interest = WatchInterest(
            keys: keys, skipsPuts: request.filters.contains(.noput), skipsDeletes: request.filters.contains(.nodelete),
            withPrevious: request.prevKv, fragments: request.fragment)
        let start = request.startRevision
        let canFollow = start == 0 || context.registry.canFollow(fromRevision: start)
        // Clients resume from the greatest revision they have seen, so both responses must carry one above the
        // requested revision.
        if !canFollow { hub.move(above: start) }
        let watcher = Watcher(
            id: id, interest: interest, wantsProgress: request.progressNotify, stream: self,
            position: start == 0 ? hub.position : max(start, 1) - 1)
        watchers[id] = watcher
        enqueue(hub.responses.notice(id: id, revision: hub.position, created: true))
        if request.progressNotify { startTicker() }
        let first = hub.firstWatchable
        if start != 0, first > 0, start < first { return endCompacted(watcher, at: first) }
        if !canFollow { return endCompacted(watcher, at: hub.position) }
        if watcher.position == hub.position { return hub.join(watcher) }
        context.metrics.count { $0.watchersBehind += 1 }
        addUnsynced(watcher)
        advance()
    }

    private func freshID() -> Int64 {
        while watchers[nextID] != nil { nextID &+= 1 }
        defer { nextID &+= 1 }
        return nextID
    }

    private func rejectWatch(_ reason: String) {
        enqueue(hub.responses.notice(id: -1, revision: hub.position, created: true, canceled: true, reason: reason))
    }

    private func cancel(_ id: Int64) {
        guard let watcher = watchers[id] else { return }
        remove(watcher)
        enqueue(hub.responses.notice(id: id, revision: hub.position, canceled: true))
    }

    /// Cancels a watch whose position was compacted or is not in this node's history. The client must list again.
    ///
    /// - Parameter revision: The oldest revision that it could have watched from.
    private func endCompacted(_ watcher: Watcher, at revision: Int64) {
        remove(watcher)
        context.metrics.count { $0.watchersCompacted += 1 }
        enqueue(
            hub.responses.notice(
                id: watcher.id, revision: hub.position, canceled: true,
                compactRevision: context.keyspace.index(of: revision)))
    }

    private func remove(_ watcher: Watcher) {
        watchers[watcher.id] = nil
        unsynced.removeAll { $0 === watcher }
        hub.leave(watcher)
        hub.release(1)
    }

    // MARK: Events

    var isWritable: Bool { stream.isWritable }

    /// Queues responses for a watch. Returns true if they are the first since the last `flush`.
    func send(_ responses: [ByteBuffer], of watcher: Watcher) -> Bool {
        watcher.hasNoRecentEvents = false
        defer { hasUnflushed = true }
        for response in responses { put(response) }
        return !hasUnflushed
    }

    private func put(_ message: ByteBuffer) {
        outbox.append(message)
        outboxBytes += message.readableBytes
        if outboxBytes > Self.maxOutboxBytes { writeOutbox() }
    }

    private func writeOutbox() {
        guard !outbox.isEmpty else { return }
        stream.send(outbox)
        outbox.removeAll(keepingCapacity: true)
        outboxBytes = 0
    }

    func flush() {
        guard hasUnflushed, !isClosed else { return }
        hasUnflushed = false
        writeOutbox()
        stream.flush()
    }

    /// Queues a response without events. Ends the stream instead if the client has left too many responses unread.
    private func enqueue(_ response: ByteBuffer) {
        guard !isClosed, unread.admit(stream, context) else { return }
        put(response)
        hasUnflushed = true
    }

    /// Takes over a watch that is not in sync with the hub.
    func addUnsynced(_ watcher: Watcher) { unsynced.append(watcher) }

    /// Advances the unsynced watches while the stream is writable.
    func advance() {
        guard !isClosed else { return }
        var chunks = 0
        var waiting: [Watcher] = []
        let candidates = unsynced
        unsynced = []
        for watcher in candidates where watchers[watcher.id] === watcher {
            if !catchUpWatcher(watcher, &chunks) { waiting.append(watcher) }
            if isClosed { return }
        }
        unsynced = waiting + unsynced
        let hasFutureWatch = unsynced.contains { $0.position > hub.position }
        if hasFutureWatch { hub.addFutureStream(self) } else { hub.removeFutureStream(self) }
        respondToProgressRequests()
        flush()
        if stream.isWritable, unsynced.contains(where: { $0.position < hub.position }) { advanceLater() }
    }

    /// Advances one unsynced watch. Returns true if it has joined the hub or ended.
    private func catchUpWatcher(_ watcher: Watcher, _ chunks: inout Int) -> Bool {
        while watcher.position < hub.position {
            guard stream.isWritable, chunks < Self.chunksPerTurn else { return false }
            chunks += 1
            guard let chunk = hub.chunk(for: watcher) else {
                endCompacted(watcher, at: hub.firstWatchable)
                return true
            }
            watcher.position = chunk.through
            if !chunk.responses.isEmpty {
                _ = send(chunk.responses, of: watcher)
                writeOutbox()
                context.metrics.count { counters in
                    counters.watchEvents += chunk.events
                    counters.watchResponses += chunk.responses.count
                }
            }
            if isClosed { return true }
        }
        guard watcher.position == hub.position else { return false }
        hub.join(watcher)
        return true
    }

    private func advanceLater() {
        guard !willAdvance else { return }
        willAdvance = true
        hub.execute(self) { stream in
            stream.willAdvance = false
            stream.advance()
        }
    }

    // MARK: Progress

    /// Responds to pending progress requests once no watch is behind the hub.
    private func respondToProgressRequests() {
        guard progressRequests > 0, !unsynced.contains(where: { $0.position < hub.position }) else { return }
        for _ in 0..<progressRequests { enqueue(hub.responses.notice(id: -1, revision: hub.position)) }
        progressRequests = 0
    }

    private func startTicker() {
        guard progressTicker == nil else { return }
        let interval = TimeAmount(context.configuration.progressInterval)
        let loopBoundSelf = NIOLoopBound(self, eventLoop: stream.eventLoop)
        progressTicker = stream.eventLoop.scheduleRepeatedTask(initialDelay: interval, delay: interval) { _ in
            loopBoundSelf.value.notifyProgress()
        }
    }

    /// Sends the current revision to the watches with `progress_notify` that had no events during the last interval.
    private func notifyProgress() {
        hub.catchUp()
        for watcher in watchers.values where watcher.wantsProgress {
            if watcher.hasNoRecentEvents, watcher.group != nil, stream.isWritable {
                enqueue(hub.responses.notice(id: watcher.id, revision: hub.position))
            }
            watcher.hasNoRecentEvents = true
        }
        flush()
    }
}
