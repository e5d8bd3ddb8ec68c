import Logging
package import Memberlist
import RegistryStore
package import Replication
import Settings
import Synchronization

/// Tracks other addresses that claim this node's name.
package final class NameConflictMonitor: Sendable {
    /// The minimum interval between probes of one address, in milliseconds.
    private static let probeInterval: Int64 = 10_000
    /// The maximum number of probed addresses to remember. When it is exceeded, all are probed again.
    private static let maxAddresses = 16

    private struct State {
        var hasServed = false
        /// The address of another live node with the same name.
        var duplicate: GossipAddress?
        /// When each address was last probed.
        var lastProbed: [GossipAddress: Int64] = [:]
        /// The latest claim from an address that did not respond.
        var unansweredClaim: NameClaim?
    }

    private let state = Mutex(State())

    /// Records that the node has become ready. After this, a name conflict no longer stops it.
    package func serve() { state.withLock { $0.hasServed = true } }

    var hasServed: Bool { state.withLock { $0.hasServed } }
    package var duplicate: GossipAddress? { state.withLock { $0.duplicate } }

    /// Returns whether the claimed address should be probed now.
    package func isDue(_ claim: NameClaim, now: Int64) -> Bool {
        state.withLock { state in
            guard let last = state.lastProbed[claim.address] else { return true }
            return now &- last >= Self.probeInterval && (state.duplicate != nil || claim.at > last)
        }
    }

    /// Returns whether a node that has not served yet must wait for `claim` to be probed.
    func isAwaitingProbe(_ claim: NameClaim?) -> Bool {
        state.withLock { state in
            guard let claim, !state.hasServed else { return false }
            return state.lastProbed[claim.address] == nil
        }
    }

    /// Records the result of a probe.
    ///
    /// - Returns: The previous state: the conflicting node, and whether this address was already known to be
    ///   unresponsive.
    package func record(_ claim: NameClaim, _ probeResult: NameProbeResult, now: Int64) -> (
        duplicate: GossipAddress?, wasUnanswered: Bool
    ) {
        state.withLock { state in
            let before = (state.duplicate, state.unansweredClaim?.address == claim.address)
            if state.lastProbed.count >= Self.maxAddresses, state.lastProbed[claim.address] == nil {
                state.lastProbed = [:]
            }
            state.lastProbed[claim.address] = now
            state.duplicate = probeResult == .other ? claim.address : nil
            state.unansweredClaim = probeResult == .unclaimed ? claim : nil
            return before
        }
    }

    /// Clears all results, so that every address is probed again.
    package func forget() {
        state.withLock { state in
            state.lastProbed = [:]
            state.duplicate = nil
            state.unansweredClaim = nil
        }
    }
}

extension GossipService {
    /// The probe timeout in milliseconds during startup, which continues if it elapses. `nameProbeTimeout` applies to
    /// later probes.
    static let startupNameProbeTimeout: Milliseconds = 1_000
    private static let nameProbeTimeout: Milliseconds = 3_000

    /// Probes each address that is reported to have this node's name, until the task is cancelled.
    ///
    /// - Throws: If another live node has the name and this node has not served yet.
    func monitorName() async throws(UserError) {
        repeat { try await checkNameConflict() } while (try? await Task.sleep(for: .milliseconds(250))) != nil
    }

    /// Probes the address that claims this node's name, if a probe is due.
    ///
    /// - Parameter isStartupCheck: Whether to use the short startup timeout, in which case a missing response is
    ///   inconclusive.
    func checkNameConflict(isStartupCheck: Bool = false) async throws(UserError) {
        let now = clock.monotonicMilliseconds()
        guard let claim = replication.nameClaim, names.isDue(claim, now: now) else { return }
        let probeResult = await replication.probeOwnName(
            at: claim.address, on: node, timeout: isStartupCheck ? Self.startupNameProbeTimeout : Self.nameProbeTimeout
        )
        guard !Task.isCancelled, !(isStartupCheck && probeResult == .unclaimed) else { return }
        let before = names.record(claim, probeResult, now: clock.monotonicMilliseconds())
        switch probeResult {
        case .other:
            guard names.hasServed else { throw nameConflictError(claim.address) }
            guard before.duplicate != claim.address else { return }
            logger.error(
                "another live node has the same name; give one of them a different --node",
                metadata: ["member": "\(node.name)", "other_address": "\(claim.address)"])
        case .unclaimed where before.duplicate == nil && !before.wasUnanswered:
            logger.notice(
                "peers still list this node at an old address; they accept it once they find that address silent",
                metadata: ["member": "\(node.name)", "other_address": "\(claim.address)"])
        case .unclaimed, .itself:
            guard before.duplicate != nil else { return }
            logger.notice(
                "node name conflict resolved", metadata: ["member": "\(node.name)"])
        }
    }

    private func nameConflictError(_ address: GossipAddress) -> UserError {
        UserError(
            what: "--node \(node.name)", why: "the name is already used by the live node at \(address)",
            remedy: "give each node a unique --node name, or stop the other node")
    }

    var nameDegradations: [String] {
        names.duplicate.map { ["the node at \($0) is also named \(node.name); give one of them a different --node"] }
            ?? []
    }
}
