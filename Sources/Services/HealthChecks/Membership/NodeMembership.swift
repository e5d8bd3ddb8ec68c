package import RegistryStore
import Synchronization

/// Reports which nodes are alive, and which node acts for one that is gone.
///
/// A standalone node's membership never changes. In a gossip cluster `ClusterNode` updates it, and with an external
/// store `PresenceMonitor` does.
package final class NodeMembership: Sendable {
    private struct State {
        var tracker: MembershipTracker
        var generation: UInt64 = 0
        var isInUse = false
        /// The features that need this node to write a presence record, and whether it is optional for each.
        var presenceUsers: [String: Bool] = [:]
        var observers: [@Sendable () -> Void] = []
    }

    package let localNode: String
    package let adoptions: AdoptionLedger
    /// False for a standalone node.
    package let isShared: Bool
    private let state: Mutex<State>
    /// Yields when `isInUse` or `needsPresence` changes.
    let demandChanges: AsyncStream<Void>
    private let demandContinuation: AsyncStream<Void>.Continuation

    /// Creates a membership that starts with `view`.
    package init(_ view: MembershipView, adoptions: AdoptionLedger = AdoptionLedger()) {
        self.adoptions = adoptions
        localNode = view.localNode
        isShared = view.unlisted != .formerSelf
        let tracker = MembershipTracker(
            view, formerNode: adoptions.formerNode?.name, formerOrigin: adoptions.formerNode?.origin,
            adopts: !adoptions.isResumed)
        state = Mutex(State(tracker: tracker))
        (demandChanges, demandContinuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Returns the membership of a node that has its store to itself, so that every other name is a former one.
    package static func standalone(_ node: String) -> NodeMembership {
        NodeMembership(MembershipView(localNode: node, unlisted: .formerSelf))
    }

    /// Returns the membership of a node that shares its data. Other nodes are `unknown` until the first `update`.
    package static func shared(_ node: String, adoptions: AdoptionLedger = AdoptionLedger()) -> NodeMembership {
        var view = MembershipView(localNode: node, unlisted: .unknown)
        view.isSettled = false
        return NodeMembership(view, adoptions: adoptions)
    }

    /// Returns the membership of a gossip node, whose registry has been restored.
    ///
    /// - Parameter saved: The ledger in the data directory. It belongs to another node if the name has changed.
    package static func shared(by registry: Registry, resuming saved: AdoptionLedger? = nil) -> NodeMembership {
        let begun: AdoptionLedger? = registry.formerNode.map {
            AdoptionLedger(formerNode: .init(name: $0, origin: registry.previousOrigin))
        }
        return shared(registry.node, adoptions: begun ?? saved ?? AdoptionLedger())
    }

    /// Returns a node's status. A name that was never seen is `unknown` for a few seconds from the first call, and then
    /// `absent`.
    package func state(of node: String) -> NodeStatus {
        guard node != localNode else { return .alive }
        return use {
            $0.watch(node)
            return $0.view.state(of: node)
        }
    }

    /// Returns whether this node acts for `key`, such as an instance whose node is gone. False until it has settled.
    package func isSuccessor(for key: String) -> Bool { use { $0.view.isSuccessor(for: key) } }

    /// Increases whenever the results of `state(of:)` or `isSuccessor(for:)` may have changed.
    package var generation: UInt64 { state.withLock { $0.generation } }

    package var view: MembershipView { state.withLock { $0.tracker.view } }

    /// Calls `observer` after each change of `generation`, for the life of this object. It must return quickly.
    package func onChange(_ observer: @escaping @Sendable () -> Void) {
        state.withLock { $0.observers.append(observer) }
    }

    /// Requests that this node announces its presence in the external store, so that other nodes can detect its
    /// failure. It does so while any feature requests it. Has no effect with the memory store.
    ///
    /// - Parameter isOptional: Whether the feature works without the record, so that a lack of permission to write it
    ///   is not an error.
    package func setNeedsPresence(_ isNeeded: Bool, for feature: String, isOptional: Bool = false) {
        let hasChanged = state.withLock { state in
            defer { state.presenceUsers[feature] = isNeeded ? isOptional : nil }
            return isNeeded != (state.presenceUsers[feature] != nil)
        }
        if hasChanged { demandContinuation.yield() }
    }

    /// Applies the current member list. Call it about once a second, and after each change.
    ///
    /// - Parameters:
    ///   - list: Nil while this node knows nothing about the others.
    ///   - isSettled: False while the list may lack live nodes.
    package func update(_ list: MemberList?, isSettled: Bool = true, now: Moment) {
        let observers = state.withLock { state -> [@Sendable () -> Void] in
            let previous = state.tracker.view
            state.tracker.update(list, isSettled: isSettled, now: now)
            let view: MembershipView = state.tracker.view
            guard view != previous else { return [] }
            // Another machine has taken the former name, so nothing can be given back.
            if let former = adoptions.formerNode, view.state(of: former.name) == .alive, view.original == nil {
                adoptions.removeAll()
            }
            state.generation += 1
            return state.observers
        }
        for observer in observers { observer() }
    }

    /// Whether anything depends on the status of other nodes.
    var isInUse: Bool { state.withLock { $0.isInUse } }
    var needsPresence: Bool { state.withLock { !$0.presenceUsers.isEmpty } }
    var isPresenceOptional: Bool { state.withLock { !$0.presenceUsers.values.contains(false) } }

    /// Records that something depends on the membership, which `view` alone does not.
    func markInUse() { use { _ in } }

    private func use<Value: Sendable>(_ body: (inout MembershipTracker) -> Value) -> Value {
        let (value, wasInUse) = state.withLock { state in
            defer { state.isInUse = true }
            return (body(&state.tracker), state.isInUse)
        }
        if !wasInUse { demandContinuation.yield() }
        return value
    }
}
