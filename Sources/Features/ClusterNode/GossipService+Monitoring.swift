import Logging
package import Memberlist
import RegistryStore
package import Replication
import Synchronization

/// Logs membership events and samples the member list once a second.
extension GossipService {
    /// - Parameter onChange: Called when a member joins, fails or leaves.
    func followEvents(onChange: () -> Void) async {
        let events: AsyncStream<GossipEvent>
        do {
            events = try await node.events()
        } catch {
            return logger.error("failed to subscribe to cluster events", metadata: ["reason": "\(error)"])
        }
        for await event in events {
            logEvent(event)
            if case .left(let member) = event, PeerTags(member).isRegdns { partition.withLock { $0.recordLeave() } }
            switch event {
            case .joined(let member):
                absentMembers.withLock { $0.remove(member.name) }
                expectedMembers.withLock { $0.remove(member.name) }
                // A slow disk must not delay the events.
                Task { await joiner.savePeers() }
            case .failed(let member), .left(let member):
                absentMembers.withLock { $0.add(member.name, now: clock.monotonicMilliseconds()) }
            default: continue
            }
            onChange()
        }
    }

    private func logEvent(_ event: GossipEvent) {
        switch event {
        case .joined(let member) where member.name != node.name:
            logger.notice("member joined", metadata: ["member": "\(member.name)", "address": "\(member.address)"])
        case .left(let member) where member.name != node.name:
            logger.notice("member left", metadata: ["member": "\(member.name)"])
        case .failed(let member):
            logger.warning(
                "member failed", metadata: ["member": "\(member.name)", "address": "\(member.address)"])
        case .refuted(let incarnation):
            logger.warning(
                "refuted a report that this node is suspect or dead", metadata: ["incarnation": "\(incarnation)"])
        default: break
        }
    }

    /// Sleeps until the next sample. Returns false if the task was cancelled or the node has shut down.
    private func pauseWatching() async -> Bool {
        let end = ContinuousClock.now + Self.pause
        while !localTags.current.capabilities.isReady, ContinuousClock.now < end {
            guard (try? await Task.sleep(for: .milliseconds(100))) != nil else { return false }
            // Advertise readiness without waiting for the next sample.
            if isReady { return (try? await advertiseTags()) != nil }
        }
        return (try? await Task.sleep(until: end)) != nil
    }

    /// Once a second, takes a snapshot of the gossip node (a "view"), checks the cluster size and refreshes the tags.
    func monitorMembers(onSample: () -> Void) async {
        repeat {
            do {
                // A node that is not ready may not have found its peers yet. Read readiness first, so that the view
                // includes the peers that it found.
                let isReady = notReady == nil
                let view = try await node.view()
                checkRevisionMarkers(view)
                monitor.take(view)
                partition.withLock { $0.record(present: peers(view).count + 1, now: clock.monotonicMilliseconds()) }
                onSample()
                if isReady { reportSize(view.members.count { !$0.state.isDeadOrLeft }) }
                try await advertiseTags()
            } catch {
                // The node has shut down, so stop.
                return
            }
        } while await pauseWatching()
    }

    private func checkRevisionMarkers(_ view: GossipSnapshot) {
        let usage = RevisionMarkerUsage(view.members, node: node.name, marker: revisionMarker)
        let before = monitor.replaceMarkerUsage(with: usage)
        takeRevisionTimeSlot(usage)
        if usage.isExhausted, !before.isExhausted {
            logger.warning(
                "the cluster has reached its node limit; use fewer nodes, or --store etcd",
                metadata: ["limit": "\(RevisionMarker.all.count)"])
        }
        for name in usage.sharers where !before.sharers.contains(name) {
            logger.warning("another node uses this node's etcd revision marker", metadata: ["member": "\(name)"])
        }
    }

    private func reportSize(_ present: Int) {
        switch monitor.checkSize(present) {
        case .missing(let present):
            logger.error(
                "cluster has fewer members than --cluster-size",
                metadata: ["present": "\(present)", "cluster_size": "\(monitor.expectedSize)"])
        case .whole: logger.notice("cluster is back to its expected size", metadata: ["present": "\(present)"])
        case nil: break
        }
    }

    /// Returns the other regdns members that are neither dead nor have left.
    package func peers(_ view: GossipSnapshot) -> [(member: Member, tags: PeerTags)] {
        view.members.filter { $0.name != node.name && !$0.state.isDeadOrLeft }.map { ($0, PeerTags($0)) }
            .filter(\.1.isRegdns)
    }
}

/// The latest gossip view, and the cluster health that is derived from recent views.
package final class ClusterMonitor: Sendable {
    private struct State {
        var view: GossipSnapshot?
        /// The running total of undecryptable packets and streams, sampled with each view over the last minute.
        var undecryptable = [0]
        var size: ClusterSizeMonitor
        var markerUsage = RevisionMarkerUsage()
    }

    /// The number of samples in one minute.
    private static let window = 60

    private let state: Mutex<State>

    package init(size: ClusterSizeMonitor) { state = Mutex(State(size: size)) }

    /// The expected number of members.
    var expectedSize: Int {
        get { state.withLock { $0.size.wanted } }
        set { state.withLock { if $0.size.wanted != newValue { $0.size = ClusterSizeMonitor(wanted: newValue) } } }
    }

    /// Records the latest snapshot.
    package func take(_ view: GossipSnapshot) {
        state.withLock { state in
            state.view = view
            state.undecryptable.append(view.transport.undecryptable + view.transport.undecryptableStreams)
            if state.undecryptable.count > Self.window { state.undecryptable.removeFirst() }
        }
    }

    /// Nil until the first sample, at most a second after startup.
    package var view: GossipSnapshot? { state.withLock { $0.view } }

    /// Whether any undecryptable gossip arrived in the last minute.
    var isUndecryptableRising: Bool {
        state.withLock { ($0.undecryptable.last ?? 0) > ($0.undecryptable.first ?? 0) }
    }

    var markerUsage: RevisionMarkerUsage { state.withLock { $0.markerUsage } }

    /// Records the latest usage of the revision markers and returns the previous one.
    func replaceMarkerUsage(with usage: RevisionMarkerUsage) -> RevisionMarkerUsage {
        state.withLock { exchange(&$0.markerUsage, with: usage) }
    }

    /// Records the number of members and returns a change in the cluster's size status, if there is one.
    func checkSize(_ present: Int) -> ClusterSizeMonitor.Event? { state.withLock { $0.size.check(present) } }
}
