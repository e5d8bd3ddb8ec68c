import Memberlist
import RegdnsTestKit
import RegistryStore
import Replication

extension ClusterWorld {
    /// Applies a clock fault that lasts for the whole run.
    func set(_ fault: ClusterFault) {
        let node = nodes[fault.node]
        if fault.kind == .drift {
            node.drift = fault.amount
        } else {
            node.clock.shiftWallClock(milliseconds: fault.amount)
        }
    }

    func begin(_ faultIndex: Int) {
        let fault = scenario.faults[faultIndex]
        log("begins \(fault.text)")
        figures.faults[fault.kind, default: 0] += 1
        active.insert(faultIndex)
        let node = nodes[fault.node]
        switch fault.kind {
        case .loss: network.lossPercent = Int(clamping: fault.amount)
        case .duplicate: network.duplicatePercent = Int(clamping: fault.amount)
        case .flip: network.flipPercent = Int(clamping: fault.amount)
        case .cut, .split, .ring, .isolate: cut(fault, 1)
        case .slow: network.slow(fault.node, fault.other, by: fault.amount)
        case .pause: if node.process != nil, !node.isPaused { pause(node, faultIndex) }
        case .crash, .stop, .gone, .clone: if node.process != nil { crash(node, fault, faultIndex) }
        case .oldDisk: if node.process != nil { stopWithOldDisk(node, fault, faultIndex) }
        case .outage: stopForMonth(fault, faultIndex)
        case .leave: if node.running != nil, !node.isLeaving { leave(node, faultIndex) }
        case .late: node.late = fault.amount
        case .jump: node.clock.shiftWallClock(milliseconds: fault.amount)
        case .babble:
            network.isRecording = true
            heap.insert(.babble(faultIndex), at: now)
        case .offset, .drift, .silence, .readdress, .rename: break
        }
    }

    func end(_ faultIndex: Int) {
        let fault = scenario.faults[faultIndex]
        active.remove(faultIndex)
        log("ends \(fault.text)")
        let node = nodes[fault.node]
        switch fault.kind {
        case .loss: network.lossPercent = 0
        case .duplicate: network.duplicatePercent = 0
        case .flip: network.flipPercent = 0
        case .cut, .split, .ring, .isolate: cut(fault, -1)
        case .slow: network.slow(fault.node, fault.other, by: -fault.amount)
        case .pause: if node.trouble == faultIndex, node.isPaused { resume(node) }
        case .outage: for node in nodes where node.trouble == faultIndex { boot(node, from: node.persisted) }
        case .crash, .stop, .leave, .oldDisk, .clone:
            guard node.trouble == faultIndex else { return }
            if node.process != nil { endProcess(node, gracefully: true) }
            if fault.kind == .leave {
                node.persisted = scenario.hasDisk ? node.disk.read(losesPower: false, now: now) : nil
            }
            if fault.kind == .leave, !scenario.hasDisk { noteDataLoss(on: node, since: .min) }
            boot(node, from: node.persisted)
        case .gone: break
        case .late: node.late = 0
        case .jump: node.clock.shiftWallClock(milliseconds: -fault.amount)
        case .babble: network.isRecording = false
        case .offset, .drift, .silence, .readdress, .rename: break
        }
    }

    private func cut(_ fault: ClusterFault, _ count: Int) {
        switch fault.kind {
        case .cut: network.cut(fault.node, fault.other, count)
        case .split:
            func side(_ node: Int) -> Int64 { fault.amount >> Int64(node % 63) & 1 }
            for a in nodes.indices {
                for b in nodes.indices where side(a) != side(b) { network.cut(a, b, count) }
            }
        case .ring:
            for a in nodes.indices {
                for b in nodes.indices where a != b {
                    let distance = (a - b + nodes.count) % nodes.count
                    if distance != 1, distance != nodes.count - 1 { network.cut(a, b, count) }
                }
            }
        default:
            for other in nodes.indices where other != fault.node {
                network.cut(fault.node, other, count)
                network.cut(other, fault.node, count)
            }
        }
    }

    // MARK: Processes

    private func pause(_ node: ClusterNode, _ faultIndex: Int) {
        node.isPaused = true
        node.hasMissedTick = false
        node.trouble = faultIndex
    }

    private func resume(_ node: ClusterNode) {
        guard let process = node.process else { return }
        node.isPaused = false
        node.resumedAt = now
        let waiting = node.inbox
        node.inbox = []
        step(node)
        give(.timer, to: node)
        if node.hasMissedTick {
            heap.insert(.tick(node: node.number, boot: process.boot), at: now + scenario.tick * 1_000)
        }
        for event in waiting { heap.insert(event, at: now) }
    }

    private func crash(_ node: ClusterNode, _ fault: ClusterFault, _ faultIndex: Int) {
        endProcess(node, gracefully: false)
        node.trouble = faultIndex
        node.persisted = nil
        if fault.kind == .gone { stopClients(of: node) }
        if ![.crash, .gone, .clone].contains(fault.kind), scenario.hasDisk {
            node.persisted = node.disk.read(losesPower: fault.amount == 1, now: now)
            if fault.amount == 1 { noteDataLoss(on: node, since: now - ClusterDisk.syncInterval - Self.flushInterval) }
        } else {
            node.disk = ClusterDisk()
            watch.lossAt = now
            noteDataLoss(on: node, since: .min)
        }
        if fault.kind == .clone { copyDisk(of: nodes[fault.other], to: node) }
    }

    /// Longer than any tombstone is retained, in milliseconds.
    static let month: Int64 = 31 * 24 * 3_600_000

    private func stopWithOldDisk(_ node: ClusterNode, _ fault: ClusterFault, _ faultIndex: Int) {
        flush(node)
        crash(node, fault, faultIndex)
        if var content = node.persisted {
            content.clock?.syncedAt? -= Self.month
            for index in content.tombstones.indices { content.tombstones[index].removedAt -= Self.month }
            node.persisted = content
        }
        ledger.age(at: now)
        noteTombstonesExpired(before: now)
    }

    private func stopForMonth(_ fault: ClusterFault, _ faultIndex: Int) {
        for node in nodes {
            flush(node)
            if node.process != nil { crash(node, fault, faultIndex) }
            node.clock.shiftWallClock(milliseconds: Self.month)
        }
        ledger.age(at: now)
        noteTombstonesExpired(before: now)
    }

    /// Stops the clients on a failed machine.
    private func stopClients(of node: ClusterNode) {
        for index in clients.indices where clients[index].location == node.number && clients[index].isOn {
            clients[index].stop(at: now)
        }
    }

    private func leave(_ node: ClusterNode, _ faultIndex: Int) {
        guard let process = node.process else { return }
        stopBackend(probedBy: process)
        node.isLeaving = true
        health.leftAt[node.name] = now
        node.trouble = faultIndex
        give(.leaving, to: node)
        give(.leave, to: node)
        heap.insert(.left(node: node.number, boot: process.boot), at: now + 6_000_000)
    }

    // MARK: Replayed and malformed messages

    /// A replayed operation that was lost with the last process that had it counts as a new one.
    private func noteRevived(_ operations: [RemoteOperation], at node: ClusterNode) {
        guard let registry = node.running?.registry else { return }
        let context = registry.context()
        let hasUnseenOperation = operations.contains {
            $0.version.origin != registry.origin
                && !context.contains(origin: $0.version.origin, sequence: $0.version.sequence)
        }
        if hasUnseenOperation { ledger.noteRevived(at: now) }
    }

    /// Injects a recorded or malformed message.
    func babble(_ faultIndex: Int) {
        guard active.contains(faultIndex) else { return }
        heap.insert(.babble(faultIndex), at: now + 1_000_000 / max(1, scenario.faults[faultIndex].amount))
        figures.babbled += 1
        if networkRandom.oneIn(3) {
            var bytes: [UInt8] = [0xd0, 0x10, UInt8(networkRandom.below(12))] + networkRandom.bytes(upTo: 60)
            if networkRandom.oneIn(4) { bytes[1] = UInt8(networkRandom.below(256)) }
            let node = nodes[networkRandom.below(nodes.count)]
            // Send it only if it is malformed, because a valid frame would change the expected state.
            if (try? Frame(decoding: bytes)) == nil { give(.message(bytes), to: node) }
            return
        }
        guard !network.recorded.isEmpty else { return }
        let old = network.recorded[networkRandom.below(network.recorded.count)]
        switch try? Frame(decoding: old.bytes).body {
        // Skip digests: their old timestamps would distort the skew estimate, and only encryption protects against
        // that.
        case .digest?: return
        case .delta(let operations)?: noteRevived(operations, at: nodes[old.to])
        default: break
        }
        for bytes in planted.incoming(old.bytes, at: nodes[old.to], self) { give(.message(bytes), to: nodes[old.to]) }
    }
}
