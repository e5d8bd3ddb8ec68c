import Logging
import Memberlist
import Replication
import Synchronization

/// What is watched of the cluster: its events for the log, and once a second who is there.
extension GossipService {
    func followEvents() async {
        let events: AsyncStream<GossipEvent>
        do {
            events = try await node.events()
        } catch {
            return logger.error("failed to subscribe to cluster events", metadata: ["reason": "\(error)"])
        }
        for await event in events { tell(event) }
    }

    private func tell(_ event: GossipEvent) {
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

    /// False when the task is cancelled, or the node was shut down.
    private func pauseWatching() async -> Bool {
        let end = ContinuousClock.now + Self.pause
        while !ownTags.current.isReady, ContinuousClock.now < end {
            guard (try? await Task.sleep(for: .milliseconds(100))) != nil else { return false }
            // The others soon hear that this node is ready.
            if isReady { return (try? await tellTags()) != nil }
        }
        return (try? await Task.sleep(until: end)) != nil
    }

    func watchMembers() async {
        repeat {
            do {
                // Before it is ready it may not have found them yet. Asked first: the view then has those that it
                // found.
                let isReady = notReady == nil
                let view = try await node.view()
                sight.take(view)
                if isReady { tellSize(view.members.count { !$0.state.isGone }) }
                try await follow(view)
            } catch {
                // The node was shut down, which ends this task, too.
                return
            }
        } while await pauseWatching()
    }

    private func tellSize(_ present: Int) {
        switch sight.lookAtSize(present) {
        case .missing(let present):
            logger.error(
                "cluster has fewer members than --cluster-size",
                metadata: ["present": "\(present)", "cluster_size": "\(sight.wantedSize)"])
        case .whole: logger.notice("cluster is back to its expected size", metadata: ["present": "\(present)"])
        case nil: break
        }
        guard presence.phase == .here, let trouble = sight.lookForOthers(present) else { return }
        logger.warning("\(trouble.text)")
    }

    /// Other nodes of regdns that are there.
    func peers(_ view: GossipView) -> [(member: Member, tags: PeerTags)] {
        view.members.filter { $0.name != node.name && !$0.state.isGone }.map { ($0, PeerTags($0)) }
            .filter(\.1.isRegdns)
    }
}

/// What this node has seen of its cluster.
final class ClusterSight: Sendable {
    private struct State {
        var view: GossipView?
        /// Packets and streams that no key opened, at the start or a minute ago, and at each look since.
        var undecryptable = [0]
        var size: SizeWatch
        var solitude: SolitudeWatch
    }

    /// Views in a minute.
    private static let window = 60

    private let state: Mutex<State>

    init(size: SizeWatch, solitude: SolitudeWatch) { state = Mutex(State(size: size, solitude: solitude)) }

    /// Members that there should be.
    var wantedSize: Int {
        get { state.withLock { $0.size.wanted } }
        set { state.withLock { if $0.size.wanted != newValue { $0.size = SizeWatch(wanted: newValue) } } }
    }

    func take(_ view: GossipView) {
        state.withLock { state in
            state.view = view
            state.undecryptable.append(view.transport.undecryptable + view.transport.undecryptableStreams)
            if state.undecryptable.count > Self.window { state.undecryptable.removeFirst() }
        }
    }

    /// Nil before the first look, a second after the start at the latest.
    var view: GossipView? { state.withLock { $0.view } }

    /// Whether more came in the last minute that no key opens.
    var isUndecryptableRising: Bool {
        state.withLock { ($0.undecryptable.last ?? 0) > ($0.undecryptable.first ?? 0) }
    }

    var solitude: SolitudeWatch.Trouble? { state.withLock { $0.solitude.trouble } }

    /// What is new about the cluster's size, with so many members present.
    func lookAtSize(_ present: Int) -> SizeWatch.News? { state.withLock { $0.size.look(present) } }

    /// What is new and wrong about being alone.
    func lookForOthers(_ present: Int) -> SolitudeWatch.Trouble? { state.withLock { $0.solitude.look(present) } }
}
