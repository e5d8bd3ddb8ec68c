import RegistryStore
import Synchronization

/// Finds the default namespace's registered and mirrored nodes by address and by name suffix, and the mirrored ones by
/// name. It has an entry for each node in the store, so the store's limits apply to it.
final class NodeAddressIndex: RegistryObserver {
    private struct State {
        /// Lowercase node names.
        var names: [ServiceHost: Set<String>] = [:]
        /// The number of nodes whose lowercase name ends with a dot and the key.
        var suffixCounts: [String: Int] = [:]

        mutating func update(_ node: NodeRecord, isPresent: Bool) {
            let (name, host) = (node.name.lowercased(), ServiceHost(text: node.address))
            if isPresent { names[host, default: []].insert(name) } else { names[host]?.remove(name) }
            if names[host]?.isEmpty == true { names[host] = nil }
            // No query name has a longer suffix.
            let tail = name.suffix(255)
            for dot in tail.indices where tail[dot] == "." {
                let suffix = String(tail[dot...].dropFirst())
                let count = suffixCounts[suffix, default: 0] + (isPresent ? 1 : -1)
                suffixCounts[suffix] = count > 0 ? count : nil
            }
        }
    }

    /// The nodes that exist only in the `extra` of mirrored services.
    private struct Mirrored {
        var index = State()
        /// Each node as its most recently written service has it, without checks, by lowercase name.
        var nodes: [String: (node: NodeRecord, serviceCount: Int)] = [:]

        mutating func update(_ node: NodeRecord, isPresent: Bool) {
            let name = node.name.lowercased()
            let known = nodes.removeValue(forKey: name)
            if let known { index.update(known.node, isPresent: false) }
            let count = (known?.serviceCount ?? 0) + (isPresent ? 1 : -1)
            guard count > 0, var latest = isPresent ? node : known?.node else { return }
            latest.checks = []
            nodes[name] = (latest, count)
            index.update(latest, isPresent: true)
        }
    }

    private static let namespace = Namespace.default.with(.consul)

    private let state = Mutex(State())
    private let mirrored = Mutex(Mirrored())

    func registryDidChange(_ batch: ChangeBatch) {
        for change in batch.changes where change.contentChanged {
            guard let entry = change.current ?? change.previous else { continue }
            if entry.namespace == .default { recordMirroredNode(change) }
            guard entry.namespace == Self.namespace else { continue }
            let (previous, current) = (
                change.previous.flatMap { NodeRecord($0) }, change.current.flatMap { NodeRecord($0) }
            )
            guard previous?.address != current?.address else { continue }
            state.withLock { state in
                if let previous { state.update(previous, isPresent: false) }
                if let current { state.update(current, isPresent: true) }
            }
        }
    }

    private func recordMirroredNode(_ change: Change) {
        let previous = change.previous.flatMap(ServiceRecord.mirroredNode(of:))
        let current = change.current.flatMap(ServiceRecord.mirroredNode(of:))
        guard previous != nil || current != nil else { return }
        mirrored.withLock { mirrored in
            if let previous { mirrored.update(previous, isPresent: false) }
            if let current { mirrored.update(current, isPresent: true) }
        }
    }

    func mirroredNode(named name: String) -> NodeRecord? { mirrored.withLock { $0.nodes[name.lowercased()]?.node } }

    func firstNode(at address: ServiceHost) -> String? {
        state.withLock { $0.names[address]?.min() } ?? mirrored.withLock { $0.index.names[address]?.min() }
    }

    func hasNodes(below suffix: String) -> Bool {
        state.withLock { $0.suffixCounts[suffix] != nil } || mirrored.withLock { $0.index.suffixCounts[suffix] != nil }
    }
}
