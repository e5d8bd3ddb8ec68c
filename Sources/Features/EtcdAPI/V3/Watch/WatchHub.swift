import NIOCore
import RegistryStore

/// Serves the watches of one event loop, reading the store's change feed once for all of them.
///
/// A watch is either *synced* or *unsynced*, as in etcd. A synced watch is in the group for its `WatchInterest` and has
/// received everything up to the hub's position. An unsynced watch started in the past or the future, or its stream
/// stopped being writable. Its stream holds it, and it reads the feed from its own position until it can join a group.
/// Everything runs on the event loop.
final class WatchHub {
    let context: V3Context
    let responses: WatchResponses
    /// Whether the hub has watches and must be woken on changes.
    let activeFlag = HubActiveFlag()
    /// The revision up to which synced watches have received events.
    private(set) var position: Int64
    private let loop: any EventLoop
    private let count: WatcherCount
    private var index = WatchIndex()
    private var watchers = 0
    /// The streams with watches that start at a future revision.
    private var streamsWithFutureWatches: [ObjectIdentifier: WatchStream] = [:]
    /// The last chunk built for an unsynced watch. It is cached because many watches fall behind and catch up together.
    private var lastChunk: Chunk?

    /// The number of changes per read of the feed.
    static let changesPerRead = 256

    init(loop: any EventLoop, context: V3Context, count: WatcherCount) {
        self.loop = loop
        self.context = context
        self.count = count
        responses = WatchResponses(context: context)
        position = context.registry.revision
    }

    // MARK: Adding and removing watches

    /// Reserves a slot for a watch. Returns false if a watch limit is reached.
    func admit() -> Bool {
        let limit = context.configuration.maxWatchers
        guard count.add(limit: limit) else { return false }
        guard context.keyspace.shared.v3Watches.acquire(for: context.namespace, limit: limit) else {
            count.remove(1)
            return false
        }
        watchers += 1
        activeFlag.set(true)
        // Writes did not wake the hub while it had no watches, so one may have arrived since the last `catchUp`.
        if watchers == 1 { catchUp() }
        context.metrics.count { $0.watchers += 1 }
        return true
    }

    /// Releases the slots of removed watches.
    func release(_ number: Int) {
        count.remove(number)
        context.keyspace.shared.v3Watches.release(number, for: context.namespace)
        watchers -= number
        if watchers == 0 { activeFlag.set(false) }
        context.metrics.count { $0.watchers -= number }
    }

    /// Adds a watch to its group. It must have received everything up to the hub's position.
    func join(_ watcher: Watcher) { index.group(watcher.interest).insert(watcher) }

    /// Removes a watch from its group, if it has one.
    func leave(_ watcher: Watcher) {
        guard let group = watcher.group else { return }
        group.remove(watcher)
        if group.members.isEmpty { index.remove(group) }
    }

    /// Registers a stream with a watch that starts at a future revision, so that `wake` advances it.
    /// `removeFutureStream` undoes this.
    func addFutureStream(_ stream: WatchStream) { streamsWithFutureWatches[ObjectIdentifier(stream)] = stream }
    func removeFutureStream(_ stream: WatchStream) { streamsWithFutureWatches[ObjectIdentifier(stream)] = nil }

    /// Advances this node's revision past `foreign`, a revision that it did not issue.
    func move(above foreign: Int64) {
        _ = context.registry.revision(above: foreign, for: context.namespace)
        catchUp()
    }

    // MARK: Synced watches

    /// Called when the store has changed.
    func wake() {
        catchUp()
        for stream in Array(streamsWithFutureWatches.values) { stream.advance() }
    }

    /// Sends all changes so far to the synced watches.
    func catchUp() {
        lastChunk = nil
        guard !index.isEmpty else {
            position = context.registry.revision
            return
        }
        while true {
            let feed: (batches: [ChangeBatch], through: Int64)
            do throws(RegistryError) {
                feed = try context.registry.changesAndRevision(after: position, limit: Self.changesPerRead)
            } catch {
                return unsyncAll()
            }
            guard feed.through > position else { return }
            distribute(feed.batches, through: feed.through)
        }
    }

    /// Unsyncs every watch, because the feed has dropped changes that the hub had not read.
    private func unsyncAll() {
        var streams: [ObjectIdentifier: WatchStream] = [:]
        for watcher in index.all.flatMap(\.members) {
            markUnsynced(watcher, at: position)
            streams[ObjectIdentifier(watcher.stream)] = watcher.stream
        }
        position = context.registry.revision
        for stream in streams.values { stream.advance() }
    }

    private func markUnsynced(_ watcher: Watcher, at position: Int64) {
        leave(watcher)
        watcher.position = position
        watcher.stream.addUnsynced(watcher)
    }

    private func distribute(_ batches: [ChangeBatch], through revision: Int64) {
        var touched: [WatchGroup] = []
        for batch in batches {
            for change in batch.changes where isWatched(change) {
                var event: WatchEvent?
                index.forEach(matching: change.key) { group in
                    guard group.interest.wants(change) else { return }
                    let shared = event ?? WatchEvent(change, revision: batch.revision)
                    event = shared
                    if group.events.isEmpty { touched.append(group) }
                    group.events.append(shared)
                }
            }
        }
        let before = position
        position = revision
        var pass = Pass()
        for group in touched { send(group, before: before, &pass) }
        for stream in pass.streams { stream.flush() }
        context.metrics.count { counters in
            counters.watchEvents += pass.events
            counters.watchResponses += pass.responses
            counters.watchersBehind += pass.behind
        }
    }

    private func isWatched(_ change: Change) -> Bool {
        !change.isRenewal && !change.isSideEffect && change.namespace == context.namespace
    }

    /// The streams to flush and the counts of one `distribute` call.
    private struct Pass {
        var streams: [WatchStream] = []
        var events = 0
        var responses = 0
        var behind = 0
    }

    private func send(_ group: WatchGroup, before: Int64, _ pass: inout Pass) {
        let events = group.events
        group.events = []
        // Cache the responses by watch ID. Every stream numbers its watches from 0, so there are few distinct IDs.
        var cached: [Int64: [ByteBuffer]] = [:]
        for watcher in group.members where watcher.group === group {
            guard watcher.stream.isWritable else {
                markUnsynced(watcher, at: before)
                pass.behind += 1
                continue
            }
            let responses =
                cached[watcher.id]
                ?? self.responses.events(events, id: watcher.id, interest: group.interest, revision: position)
            cached[watcher.id] = responses
            if watcher.stream.send(responses, of: watcher) { pass.streams.append(watcher.stream) }
            pass.events += events.count
            pass.responses += responses.count
        }
    }

    // MARK: Unsynced watches

    /// The responses that advance an unsynced watch through a part of the feed.
    struct Chunk {
        let interest: WatchInterest
        let id: Int64
        /// The responses cover the revisions in `(after, through]`.
        let after: Int64
        let through: Int64
        let responses: [ByteBuffer]
        let events: Int
    }

    /// Returns the next chunk for a watch that is behind the hub, up to the hub's position at most. Returns nil if the
    /// feed no longer reaches back that far.
    func chunk(for watcher: Watcher) -> Chunk? {
        if let last = lastChunk, last.after == watcher.position, last.id == watcher.id,
            last.interest == watcher.interest
        {
            return last
        }
        let feed: (batches: [ChangeBatch], through: Int64)
        do throws(RegistryError) {
            feed = try context.registry.changesAndRevision(after: watcher.position, limit: Self.changesPerRead)
        } catch {
            return nil
        }
        var events: [WatchEvent] = []
        for batch in feed.batches where batch.revision <= position {
            for change in batch.changes where isWatched(change) && watcher.interest.keys.contains(change.key) {
                if watcher.interest.wants(change) { events.append(WatchEvent(change, revision: batch.revision)) }
            }
        }
        let through = min(feed.through, position)
        let chunk = Chunk(
            interest: watcher.interest, id: watcher.id, after: watcher.position, through: through,
            responses: events.isEmpty
                ? []
                : responses.events(events, id: watcher.id, interest: watcher.interest, revision: position),
            events: events.count)
        lastChunk = chunk
        return chunk
    }

    /// The oldest revision that a watch can start from.
    var firstWatchable: Int64 {
        context.firstWatchable(feedCompacted: context.registry.counts().compactedRevision)
    }

    /// Schedules `body` on the hub's event loop, so that other work can run first.
    func execute(_ stream: WatchStream, _ body: @escaping (WatchStream) -> Void) {
        loop.assumeIsolated().execute { body(stream) }
    }
}
