import Discovery
import Logging
import RegdnsTestKit
import RegistryStore
import Replication
import Synchronization

/// A system such as Kubernetes, which all nodes follow and one of them writes. Times are in microseconds.
struct SharedSource {
    static let name = "simulated"
    static let leaseMilliseconds: Int64 = 60_000

    /// The generation of each object that exists, which is also its port. It grows with every change.
    var objects: [String: Int] = [:]
    var generation = 0
    var changedAt: [String: Int64] = [:]
    /// The nodes whose packets to the source are dropped, and when that last changed.
    var blindNodes: Set<Int> = []
    var routesChangedAt: Int64 = 0
    /// Since when a node has been wrong about an object, by node name and object ID.
    var wrongSince: [[String]: Int64] = [:]

    static func reading(_ id: String, generation: Int) -> SourceReading {
        SourceReading(items: [SourceItem(service: "sourced", id: id, endpoint: "10.0.3.1:\(generation)")])
    }
}

/// One process's follower of the source, and its connection.
final class SourceConnection {
    /// The gossip tags that say which nodes have the source, by name, as this process has last read or set them.
    final class Tags: Sendable {
        let values = Mutex<[String: Bool]>([:])
        let isReady = Atomic(false)
    }

    /// `SourceStepper` gets its events from the simulator instead.
    private struct SilentFeed: SourceFeed {
        func follow(_ emit: @escaping @Sendable (SourceEvent<SourceReading>) -> Void) async throws(SourceError) {}
        func read(_ reading: SourceReading) -> SourceReading { reading }
    }

    let tags = Tags()
    var stepper: SourceStepper
    /// The events on their way to the process, or nil until the source has received the request for a list.
    var inFlight: [(at: Int64, event: SourceEvent<SourceReading>)]?

    init(_ registry: Registry, clock: RegistryClock, bug: ClusterBug?) {
        let rules = SourceRules(
            source: SharedSource.name, node: registry.node, scope: .shared(SharedSource.name),
            lease: SharedSource.leaseMilliseconds)
        let follower = SourceFollower(
            SilentFeed(), rules, registry: registry, writer: registry, time: .init(clock: clock) { _ in },
            isComplete: { [tags] in tags.isReady.load(ordering: .relaxed) },
            members: { [tags] hasSource in
                var capabilities = NodeCapabilities()
                capabilities.isFenced = registry.isFenced && bug != .fencedSourceWriter
                return tags.values.withLock { values in
                    values[registry.node] = hasSource && capabilities.can(.writeSource)
                    let able = values.filter(\.value)
                    return Array((able.isEmpty ? values : able).keys)
                }
            }, logger: Logger(label: registry.node) { _ in SwiftLogNoOpLogHandler() })
        stepper = SourceStepper(follower)
        stepper.beginSession()
    }
}

/// The shared source, and invariants S1 and S2: every node follows it, and a change of writer undoes nothing.
extension ClusterWorld {
    private static let sourceInterval: Int64 = 250_000
    private static let maxSourceLag = 2_000_000

    /// The writer may have to give way, and its successor compares, lists again and writes.
    private var sourceBound: Int64 { 22 * Self.second + bound }

    func stepSource() async {
        heap.insert(.source, at: now + Self.sourceInterval)
        if now < (scenario.calmAt + 15_000) * 1_000 { changeSource() }
        for (node, process) in live where !node.isLeaving {
            guard let connection = process.source else { continue }
            node.setClock(now)
            readSourceTags(at: node, process, into: connection.tags)
            if connection.stepper.needsList {
                connection.stepper.beginSession()
                connection.inFlight = nil
            }
            if reachesSource(node) { exchange(over: connection) }
            await connection.stepper.step(isReachable: reachesSource(node))
            drain(node, isRequested: true)
        }
        checkSource()
    }

    private func changeSource() {
        if sourceRandom.oneIn(80) {
            source.blindNodes = Set(nodes.indices.filter { _ in sourceRandom.oneIn(3) })
            source.routesChangedAt = now
            log("the source has no route from \(source.blindNodes.sorted())")
        }
        guard sourceRandom.oneIn(8) else { return }
        let id = "s\(sourceRandom.below(scenario.sourced))"
        source.generation += 1
        source.objects[id] = sourceRandom.oneIn(4) ? nil : source.generation
        source.changedAt[id] = now
        log("the source has \(id) = \(source.objects[id].map { "\($0)" } ?? "nothing")")
        let reading = source.objects[id].map { SharedSource.reading(id, generation: $0) }
        for node in nodes { node.process?.source?.inFlight?.append((sourceArrival(), .one(id, reading))) }
    }

    private func sourceArrival() -> Int64 { now + Int64(sourceRandom.below(Self.maxSourceLag)) }

    private func reachesSource(_ node: ClusterNode) -> Bool {
        !source.blindNodes.contains(node.number) && !hasActiveFault(.isolate, on: node)
    }

    private func exchange(over connection: SourceConnection) {
        if connection.inFlight == nil {
            let readings = source.objects.map { ($0.key, SharedSource.reading($0.key, generation: $0.value)) }
            connection.inFlight = [(sourceArrival(), .all(Dictionary(uniqueKeysWithValues: readings)))]
        }
        while let first = connection.inFlight?.first, first.at <= now {
            connection.inFlight?.removeFirst()
            connection.stepper.take(first.event)
        }
    }

    /// A member whose process is gone retains its last tags.
    private func readSourceTags(at node: ClusterNode, _ process: ClusterProcess, into tags: SourceConnection.Tags) {
        tags.isReady.store(process.isReady, ordering: .relaxed)
        var values = tags.values.withLock { $0 }.filter { $0.key == node.name || process.peers.contains($0.key) }
        for peer in nodes where process.peers.contains(peer.name) {
            guard let theirs = peer.process?.source?.tags else { continue }
            let name = peer.name
            values[name] = theirs.values.withLock { $0[name] }
        }
        tags.values.withLock { $0 = values }
    }

    private func checkSource() {
        guard watch.calmSince != nil, live.contains(where: { reachesSource($0.node) && !$0.process.isFenced }) else {
            return source.wrongSince = [:]
        }
        var wrongSince: [[String]: Int64] = [:]
        for (node, process) in live {
            for id in source.changedAt.keys.sorted() {
                let entry = process.registry.entry(namespace: .default, id: id)
                let served = entry.flatMap {
                    process.answers($0.key, now: node.clock.now) ? $0.registration?.port : nil
                }
                guard served != source.objects[id] else { continue }
                let since = max(
                    source.wrongSince[[node.name, id]] ?? now, source.changedAt[id] ?? 0, source.routesChangedAt)
                wrongSince[[node.name, id]] = since
                guard now - since > sourceBound else { continue }
                fail(.source, "n\(node.number) differs from the source about \(id) since \(since / 1_000) ms")
            }
        }
        source.wrongSince = wrongSince
    }

    /// Checks that a healthy cluster neither changes nor removes an instance that agrees with the source.
    func checkSource(after change: Change, at node: ClusterNode) {
        guard let previous = change.previous, previous.isFromSource, let id = previous.instance?.id,
            let calm = watch.calmSince, now - calm > sourceBound, network.lossPercent == 0,
            previous.registration?.port == source.objects[id], change.current?.registration?.port != source.objects[id]
        else { return }
        fail(.handover, "n\(node.number) undoes the source's latest state of \(id) with \(change.version.brief)")
    }
}
