import Logging
import Memberlist
import RegistryStore
import Replication
import Synchronization

/// Keeps the key that is derived from a passphrase in step with the date and the peers.
extension GossipService {
    /// The pause after a message that no epoch decrypts, which limits the work that a wrong key causes.
    private static let keySearchPause: Milliseconds = 3_000

    /// Applies the decisions of `EpochFollower` until the task is cancelled or the node shuts down.
    func followEpochs() async {
        guard configuration.keys.passphrase != nil else { return }
        var nextSearch: Milliseconds = .min
        while (try? await Task.sleep(for: Self.pause)) != nil {
            guard (try? await followEpoch(nextSearch: &nextSearch)) != nil else { return }
        }
    }

    private func followEpoch(nextSearch: inout Milliseconds) async throws(GossipNodeError) {
        var (sighted, responder): (UInt32?, GossipAddress?) = (nil, nil)
        if configuration.keys.followsDate, clock.monotonicMilliseconds() >= nextSearch,
            let sample = try await node.takeKeySample()
        {
            (sighted, responder) = (await sample.laterEpoch(than: try await node.keys()), sample.responder)
            if sighted == nil { nextSearch = clock.monotonicMilliseconds() + Self.keySearchPause }
        }
        let view: GossipSnapshot = try await node.view()
        let peers = peers(view)
        let situation = EpochFollower.Situation(
            current: view.keys.epoch,
            date: configuration.keys.followsDate ? GossipKeys.epoch(atUnix: clock.unixMilliseconds()) : nil,
            peers: peers.compactMap(\.tags.epoch), canPeersSkip: peers.allSatisfy { $0.tags.searchesEpochs },
            doPeersConfirmDate: doPeersConfirmDate, isStarting: !names.hasServed, sighted: sighted,
            isSightedMember: peers.contains { $0.member.address == responder })
        let (oldFloor, epoch, floor) = epochs.withLock { ($0.floor, $0.epoch(in: situation, now: view.now), $0.floor) }
        // An epoch that only this node's clock or flag has chosen must not outlast a restart.
        if floor > oldFloor, situation.date != nil || floor > situation.current { save(epoch: floor) }
        guard epoch != view.keys.epoch else { return }
        try await node.change(epoch > view.keys.epoch ? .advance(epoch: epoch) : .revert(epoch: epoch))
        logRotation(to: epoch)
        try await advertiseTags()
    }

    /// Whether this node's clock is within a day of its peers' clocks.
    private var doPeersConfirmDate: Bool {
        let offset: Int64 =
            switch replication.status.clock {
            case .fine: 0
            case .warn(let offset): offset
            case .fence(let fence): fence.offsetMilliseconds
            }
        return offset.magnitude < 86_400_000
    }

    /// Switches to the key of a later epoch, at the operator's request.
    func advance(to epoch: UInt32) async throws(GossipNodeError) {
        epochs.withLock { $0.floor = max($0.floor, epoch) }
        try await node.change(.advance(epoch: epoch))
        logRotation(to: epoch)
        save(epoch: epoch)
    }

    private func logRotation(to epoch: UInt32) {
        logger.notice("rotated the passphrase-derived gossip key", metadata: ["epoch": "\(epoch)"])
    }

    private func save(epoch: UInt32) {
        do {
            try files?.save(epoch: epoch)
        } catch {
            logger.error("failed to save the gossip key epoch", metadata: ["epoch": "\(epoch)", "reason": "\(error)"])
        }
        if files == nil, !configuration.keys.followsDate {
            logger.warning(
                "the key epoch will be lost on restart; use --data-dir, or restart with --gossip-epoch",
                metadata: ["epoch": "\(epoch)"])
        }
    }
}
