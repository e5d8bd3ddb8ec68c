import HTTPServer
import RegdnsTestKit
import RegistryStore

/// A client behind a load balancer: it writes one resource through one API, each time at a random node.
struct ClusterWriter {
    /// So few values that most writes equal what some node already has.
    static let values = 0..<2

    enum Subject {
        case api(ClusterResource)
        case health(HealthResource)
    }

    let subject: Subject
    var history = WriteHistory()

    var isLeased: Bool { if case .api(let resource) = subject { resource.leaseSeconds != nil } else { false } }

    var name: String {
        switch subject {
        case .api(let resource): "\(resource.api) \(resource.id)"
        case .health(let resource): String(decoding: resource.key.key, as: UTF8.self)
        }
    }
}

/// The writers and invariant C9: a converged cluster returns the last acknowledged write.
extension ClusterWorld {
    func makeWriters() {
        let apis = ClusterResource.API.allCases
        writers = (0..<scenario.writers).map { number in
            ClusterWriter(
                subject: .api(
                    ClusterResource(apis[number % apis.count], service: 100 + number, id: "w\(number)", layout: layout))
            )
        }
    }

    // MARK: Writing

    /// Sends one write now and schedules a conflicting one, often before the first has reached the other nodes.
    func startWrites() async {
        guard now < scenario.calmAt * 1_000 else { return }
        heap.insert(.startWrites, at: now + 200_000 + Int64(writerRandom.below(2_500_000)))
        let index = writerRandom.below(writers.count)
        let last = writers[index].history.writes.last?.value
        let other = last == 0 ? 1 : 0
        let (first, second): (Int?, Int?) =
            switch (last, writerRandom.below(4)) {
            // Delete an entry that the second node has not seen yet.
            case (nil, 0...1): (other, nil)
            case (nil, _): (other, other)
            // Delete or change, then write the value that the second node still has.
            case (_, 0): (nil, last)
            case (_, 1): (other, last)
            case (_, 2): (last, nil)
            default: (nil, other)
            }
        await write(first, as: index)
        let delay = 3_000 + Int64(writerRandom.below(writerRandom.oneIn(2) ? 50_000 : 3_000_000))
        if now + delay < scenario.calmAt * 1_000 { heap.insert(.write(writer: index, value: second), at: now + delay) }
    }

    /// Puts a value, or deletes the resource if the value is nil.
    func write(_ value: Int?, as index: Int, at given: ClusterNode? = nil) async {
        let targets = nodes.filter { $0.running?.isReady == true && !$0.isLeaving }
        guard let node = given ?? targets.randomElement(using: &writerRandom) else { return }
        switch writers[index].subject {
        case .api(let resource):
            if await isIgnoredByPlantedBug(value, of: resource, at: node) { break }
            guard await send(value.map(resource.put) ?? resource.delete, to: node) == .done else { return }
        case .health(.instance(_, _, .bridged)) where node.number != SimulatedBackend.bridgeHost:
            guard let host = targets.first(where: { $0.number == SimulatedBackend.bridgeHost }) else { return }
            return await write(value, as: index, at: host)
        case .health(let resource):
            let intent = resource.intent(writing: value, at: node.name)
            guard call(node, { (registry) throws(RegistryError) in try registry.apply([intent]) }) == .done else {
                return
            }
            if case .instance = resource {
                health.backends[index - scenario.writers].disturbedAt = now
                health.backends[index - scenario.writers].confusedAt = now
            }
        }
        log("n\(node.number) acknowledges \(writers[index].name) = \(value.map { "\($0)" } ?? "deleted")")
        writers[index].history.acknowledge(value, by: node.number, at: now)
        figures.acknowledgedWrites += 1
    }

    private func isIgnoredByPlantedBug(_ value: Int?, of resource: ClusterResource, at node: ClusterNode) async -> Bool
    {
        guard bug == (value == nil ? .unseenDeleteIgnored : .equalWriteIgnored) else { return false }
        return await read(resource, at: node) == value
    }

    // MARK: Data loss that is not a bug

    func noteDataLoss(on node: ClusterNode, since time: Int64) {
        for index in writers.indices { writers[index].history.lose(on: node.number, since: time) }
    }

    func noteTombstonesExpired(before time: Int64) {
        let hasReplays = scenario.faults.contains { $0.kind == .babble }
        for index in writers.indices {
            writers[index].history.expireTombstones(before: time, evenIfSettled: hasReplays)
        }
    }

    // MARK: Checking

    /// Reads resources back through their APIs whenever the cluster has converged: those written since the last time at
    /// one node, and at the end of the run all of them at every node.
    func checkAcknowledgedWrites() async {
        guard !writers.isEmpty else { return }
        // One second covers the sampling interval and clock drift.
        noteTombstonesExpired(before: now - scenario.tombstones * 1_000_000 + 1_000_000)
        let live = live
        guard watch.calmSince != nil, watch.isOver || !writers.allSatisfy(\.history.isSettled),
            let summary = live.first?.process.registry.summary(),
            live.allSatisfy({ $0.process.registry.summary() == summary })
        else { return }
        for index in writers.indices where watch.isOver || !writers[index].history.isSettled {
            for (node, _) in watch.isOver ? live : [live[watch.samples % live.count]] {
                await check(writers[index], at: node)
            }
            writers[index].history.settle(on: live.map(\.node.number), at: now)
        }
    }

    private func check(_ writer: ClusterWriter, at node: ClusterNode) async {
        let value: Int?
        switch writer.subject {
        case .api(let resource): value = await read(resource, at: node)
        case .health(let resource):
            value = node.running.flatMap { resource.value(in: $0.registry) }
            // The drain of an instance that is not registered expires during a long outage.
            if case .drain(.instance) = resource, value == nil, scenario.faults.contains(where: { $0.kind == .outage })
            {
                return
            }
        }
        figures.writeChecks += 1
        guard !writer.history.allows(value, skew: scenario.clockSkew * 1_000, isLeased: writer.isLeased) else { return }
        fail(
            .acknowledgedWrite,
            "\(writer.name) is \(value.map { "\($0)" } ?? "absent") at n\(node.number) after "
                + writer.history.writes.suffix(3).map(\.text).joined(separator: ", "))
    }

    private func read(_ resource: ClusterResource, at node: ClusterNode) async -> Int? {
        guard let response = await node.running?.apis?.respond(to: resource.get) else { return nil }
        if response.status != 200, response.status != 404 {
            fail(.acknowledgedWrite, "n\(node.number) returns \(response.status) for \(resource.get.target)")
        }
        return ClusterWriter.values.first { resource.isShown($0, in: response.body) }
    }
}
