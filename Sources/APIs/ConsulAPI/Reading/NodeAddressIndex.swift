import RegistryStore
import Synchronization

/// Finds the default namespace's registered nodes by address and by name suffix. It has an entry for each node in the
/// store, so the store's limits apply to it.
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

    private static let namespace = Namespace.default.with(.consul)

    private let state = Mutex(State())

    func registryDidChange(_ batch: ChangeBatch) {
        for change in batch.changes where change.contentChanged {
            guard let entry = change.current ?? change.previous, entry.namespace == Self.namespace else { continue }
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

    func firstNode(at address: ServiceHost) -> String? { state.withLock { $0.names[address]?.min() } }

    func hasNodes(below suffix: String) -> Bool { state.withLock { $0.suffixCounts[suffix] != nil } }
}
