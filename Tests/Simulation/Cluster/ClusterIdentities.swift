import RegdnsTestKit
import RegistryStore

/// Nodes that restart at a new address, under a new name, or on a copy of another node's disk.
extension ClusterWorld {
    func hasActiveFault(_ kind: ClusterFault.Kind, on node: ClusterNode) -> Bool {
        active.contains { scenario.faults[$0].kind == kind && scenario.faults[$0].node == node.number }
    }

    /// Gives a starting node an address or a name that no node has had, if a fault calls for that.
    func changeIdentityIfDue(_ node: ClusterNode) {
        if hasActiveFault(.readdress, on: node) {
            numbers[node.address] = nil
            node.address = GossipNetwork.address(node.number + nodes.count * node.boots)
            numbers[node.address] = node.number
            log("n\(node.number) is now at \(node.address)")
        }
        if hasActiveFault(.rename, on: node) {
            node.name = "n\(node.number)-\(node.boots)"
            log("n\(node.number) is now called \(node.name)")
        }
    }

    /// Replaces the disk of a stopped node with an image of another node's.
    func copyDisk(of original: ClusterNode, to node: ClusterNode) {
        guard scenario.hasDisk else { return }
        node.disk = original.disk
        node.persisted = node.disk.read(losesPower: false, now: now)
    }

    /// Loads persisted state as `RegistryPersister` does.
    func restore(_ content: DurableContent, into registry: Registry, on node: ClusterNode) {
        let formerName = node.disk.nodeName == node.name ? nil : node.disk.nodeName
        registry.setFormerNode(formerName)
        registry.restoreLeases(asOwnedBy: formerName)
        planted.restore(content, registry, formerName: formerName, now: node.moment.unix)
    }
}

extension ClusterScenario {
    /// Ends half of the restarts at a new address, or under a new name.
    mutating func drawIdentityChanges(_ kind: ClusterFault.Kind, _ random: inout SeededRandom) {
        for fault in faults where [.crash, .stop, .leave, .oldDisk, .clone].contains(fault.kind) && random.oneIn(2) {
            faults.append(ClusterFault(kind, at: fault.end - 1, length: 2, node: fault.node))
        }
        sortFaults()
    }

    /// Replaces a node with the clone of another, which may be stopped or out of reach when the clone starts.
    mutating func drawClone(_ random: inout SeededRandom) {
        let original = random.oneIn(2) ? ConsulClients.agent : random.below(nodes)
        let node = (original + 1 + random.below(nodes - 1)) % nodes
        let at = warmUp + Int64(random.below(Int(chaos) - 26_000))
        let clone = ClusterFault(
            .clone, at: at, length: 2_000 + Int64(random.below(8_000)), node: node, other: original)
        faults.append(clone)
        switch random.below(3) {
        case 0: faults.append(ClusterFault(.leave, at: clone.end - 1_000, length: 9_000, node: original))
        case 1: faults.append(ClusterFault(.isolate, at: clone.end - 1, length: 15_000, node: node))
        default: break
        }
        sortFaults()
    }
}
