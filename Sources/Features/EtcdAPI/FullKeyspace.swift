import APISupport
import Metrics
package import RegistryStore
import Synchronization

/// An on-demand mirror of an external cluster's whole key space, for v2 requests outside the service prefix.
///
/// The mirror starts with the first such request. It stops after ten minutes with no requests, watches or expiring
/// directories. Keys under the service prefix are always served from the main mirror.
package final class FullKeyspace: Sendable {
    /// A mirror of all keys, and the operations that drive it.
    package struct Source: Sendable {
        let keyspace: Keyspace
        let writer: any RegistryWriter
        let run: @Sendable () async -> Void
        /// Whether the initial list has completed.
        let hasContent: @Sendable () -> Bool
        /// Whether the cluster has more data than the mirror may hold.
        let isOverLimit: @Sendable () -> Bool
        /// Waits, with a timeout, until the mirror reaches a revision.
        let waitForRevision: @Sendable (Int64) async -> Void

        package init(
            keyspace: Keyspace, writer: any RegistryWriter, run: @escaping @Sendable () async -> Void,
            hasContent: @escaping @Sendable () -> Bool, isOverLimit: @escaping @Sendable () -> Bool,
            show: @escaping @Sendable (Int64) async -> Void
        ) {
            self.keyspace = keyspace
            self.writer = writer
            self.run = run
            self.hasContent = hasContent
            self.isOverLimit = isOverLimit
            self.waitForRevision = show
        }
    }

    package struct Counts: Sendable, Equatable, MetricSet {
        package static let metricPrefix: String = "regdns_etcd_wide_"

        package init() {}

        @Metric(.counter("starts", "Times this node started watching all keys of the etcd store."))
        package var starts = 0
        /// Requests rejected because the initial list timed out or was too large.
        @Metric(
            .counter(
                "refused", "etcd v2 requests rejected because this node could not watch all keys of the etcd store."))
        package var refused = 0
        @Metric(.counter("over_limit", "Times the etcd store had too many keys to watch them all."))
        package var overLimit = 0
        /// Whether the mirror is running.
        package var isFollowed = false
    }

    private struct State {
        var mirror: RunningMirror?
        var lastUse: Int64 = 0
        var blockedUntil: Int64 = 0
        var isStopping = false
        /// The last revision of the main mirror that this mirror was awaited for.
        var awaitedRevision: Int64 = 0
        var counts = Counts()
    }

    private let prefix: [UInt8]
    private let clock: RegistryClock
    private let idleMilliseconds: Int64
    /// Returns the main mirror's revision. Requests wait for it, so that clients can read their own writes.
    private let revision: @Sendable () -> Int64
    private let make: @Sendable () -> Source
    private let state = Mutex(State())

    private static let loadTimeout: Duration = .seconds(3)
    /// How long requests are rejected after the cluster was found to have too much data.
    private static let blockMilliseconds: Int64 = 60_000

    /// - Parameters:
    ///   - prefix: The main mirror's prefix, including the trailing slash.
    ///   - revision: Returns the main mirror's revision.
    ///   - make: Creates a mirror of all keys that is not running yet.
    package init(
        besides prefix: [UInt8], clock: RegistryClock, idleMilliseconds: Int64 = 600_000,
        revision: @escaping @Sendable () -> Int64, make: @escaping @Sendable () -> Source
    ) {
        self.prefix = prefix
        self.clock = clock
        self.idleMilliseconds = idleMilliseconds
        self.revision = revision
        self.make = make
    }

    /// Returns where this mirror stores directory markers. Those under `prefix` are shared with the main mirror.
    package static func keyMappings(besides prefix: [UInt8]) -> [MirrorKeyMapping] {
        DirectoryMarker.keyMappings(below: prefix).map { mapping in
            // The cluster has two operation keys, which must map to distinct local keys.
            guard mapping.prefix == DirectoryMarker.operationKey else { return mapping }
            return MirrorKeyMapping(
                namespace: mapping.namespace, prefix: mapping.prefix + prefix, storePrefix: mapping.storePrefix)
        } + DirectoryMarker.keyMappings(below: Array("/".utf8))
    }

    package var counts: Counts {
        state.withLock { state in
            var counts = state.counts
            counts.isFollowed = state.mirror != nil
            return counts
        }
    }

    /// Whether a clean path is outside the main mirror's prefix.
    func isOutsidePrefix(_ path: [UInt8]) -> Bool { !(path + [UInt8(ascii: "/")]).starts(with: prefix) }

    /// Returns the whole key space, at least as recent as the main mirror. Starts the mirror if necessary.
    func keyspace() async throws(V2Error) -> Keyspace {
        do throws(V2Error) {
            let mirror = try runningMirror()
            try await mirror.waitForContent(within: Self.loadTimeout)
            let revision = revision()
            if state.withLock({ $0.awaitedRevision < revision }) {
                await mirror.source.waitForRevision(revision)
                state.withLock { $0.awaitedRevision = max($0.awaitedRevision, revision) }
            }
            return mirror.source.keyspace
        } catch {
            state.withLock { $0.counts.refused += 1 }
            throw error
        }
    }

    /// Returns the running mirror, starting it if necessary, and restarts its idle timeout.
    private func runningMirror() throws(V2Error) -> RunningMirror {
        let now = clock.monotonicMilliseconds()
        return try state.withLock { (state) throws(V2Error) in
            guard !state.isStopping else { throw V2Error(.internalError, cause: "the server is shutting down") }
            Self.stopIfOverLimit(&state, now: now)
            guard now >= state.blockedUntil else {
                throw V2Error(
                    .storeFull, cause: "too many keys outside \(String(decoding: prefix, as: UTF8.self)) to mirror"
                )
            }
            state.lastUse = now
            if let mirror = state.mirror { return mirror }
            let mirror = RunningMirror(make())
            state.mirror = mirror
            state.counts.starts += 1
            return mirror
        }
    }

    /// Stops a mirror that has exceeded its limits, because an incomplete one is useless.
    private static func stopIfOverLimit(_ state: inout State, now: Int64) {
        guard let mirror = state.mirror, mirror.source.isOverLimit() else { return }
        mirror.stop()
        state.mirror = nil
        state.blockedUntil = now &+ blockMilliseconds
        state.counts.overLimit += 1
    }

    /// Stops the mirror whenever it is idle, and permanently when the task is cancelled.
    package func run() async {
        while (try? await Task.sleep(for: .seconds(1))) != nil { dropIdle() }
        let last = state.withLock { state in
            state.isStopping = true
            return state.mirror.take()
        }
        last?.stop()
        await last?.waitUntilStopped()
    }

    func dropIdle() {
        let now = clock.monotonicMilliseconds()
        let idle = state.withLock { state -> RunningMirror? in
            Self.stopIfOverLimit(&state, now: now)
            guard let mirror = state.mirror, now &- state.lastUse >= idleMilliseconds else { return nil }
            guard !mirror.isNeeded else {
                state.lastUse = now
                return nil
            }
            state.awaitedRevision = 0
            return state.mirror.take()
        }
        idle?.stop()
    }
}

/// A running mirror.
private final class RunningMirror: Sendable {
    let source: FullKeyspace.Source
    private let task: Task<Void, Never>

    init(_ source: FullKeyspace.Source) {
        self.source = source
        task = Task {
            await withDiscardingTaskGroup { group in
                group.addTask { await source.run() }
                group.addTask { await Self.expireDirectories(of: source) }
            }
        }
    }

    private static func expireDirectories(of source: FullKeyspace.Source) async {
        var pause: Duration = .milliseconds(50)
        let hold = DirectoryHold()
        while (try? await Task.sleep(for: pause)) != nil {
            let mayExpire = hold.allowsExpiry(acceptsRefreshes: source.writer.acceptsDirectoryRefreshes) {
                source.keyspace.restartLateDirectories()
            }
            guard mayExpire, source.hasContent() else { continue }
            let isDone = await source.keyspace.expireDirectories(through: source.writer)
            pause = isDone ? .milliseconds(50) : .seconds(1)
        }
    }

    /// Whether the mirror has watches or a directory to expire.
    var isNeeded: Bool {
        source.keyspace.history.counts.watches > 0 || source.keyspace.hasDirectoriesToExpire
    }

    func stop() {
        task.cancel()
        source.keyspace.history.end()
    }

    func waitUntilStopped() async { await task.value }

    func waitForContent(within loadTimeout: Duration) async throws(V2Error) {
        if source.hasContent() { return }
        let deadline = ContinuousClock.now + loadTimeout
        while !source.hasContent() {
            guard !source.isOverLimit(), ContinuousClock.now < deadline else {
                throw V2Error(.internalError, cause: "timed out reading keys from the etcd cluster")
            }
            guard (try? await Task.sleep(for: .milliseconds(10))) != nil else {
                throw V2Error(.internalError, cause: "the server is shutting down")
            }
        }
        // Remove the directories that expired while no mirror was running, before serving them.
        _ = await source.keyspace.expireDirectories(through: source.writer)
    }
}
