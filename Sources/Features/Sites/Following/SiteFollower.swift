import Basics
import DNSServer
import Logging
import RegistryStore
import Synchronization

/// Keeps this node's copy of one site current, using one of that site's nodes at a time.
final class SiteFollower: Sendable {
    /// Each attempt transfers as much as fits.
    private static let overLimitDelay: Duration = .seconds(10)
    private static let longestOverLimitDelay: Duration = .seconds(300)
    private static let snapshotWanted = LinkError("has services that may fit now")
    private static let probeInterval: Duration = .seconds(1)

    private let site: String
    private let links: [PeerLink]
    let maxBytes: Int
    private let view: DNSView
    private let logger: Logger
    /// Also held while the view is updated, so that both agree.
    private let state: Mutex<PeerStatus>

    init(_ peer: PeerConfiguration, maxBytes: Int, view: DNSView, logger: Logger) {
        site = peer.name
        links = peer.servers.map { PeerLink($0, of: peer) }
        self.maxBytes = maxBytes
        self.view = view
        self.logger = logger
        state = Mutex(PeerStatus(site: peer.name, maxBytes: maxBytes, contactAt: view.clock.monotonicMilliseconds()))
    }

    var status: PeerStatus { state.withLock { $0 } }
    private var now: Int64 { view.clock.monotonicMilliseconds() }

    /// Tries the URLs in order until it is cancelled, and waits only after the last.
    func run() async {
        var backoff = RetryBackoff(longest: 2_000)
        var random = SystemRandomNumberGenerator()
        while !Task.isCancelled {
            let start: Int64 = now
            let connections: Int = status.connections
            var unavailable: [Int] = []
            for index in links.indices {
                let error: LinkError = await follow(index, allowsIsolated: false)
                if error.isUnavailable { unavailable.append(index) }
            }
            // After a connection, the earlier URLs may work again.
            if status.connections == connections, !unavailable.isEmpty { await followIsolated(unavailable) }
            try? await Task.sleep(for: .milliseconds(backoff.next(afterUse: now - start, random: &random)))
        }
    }

    /// An isolated node cannot tell whether it is the last of its site, so it is followed until any node is healthy.
    private func followIsolated(_ candidates: [Int]) async {
        await withTaskGroup(of: Void.self) { [self] group in
            group.addTask { for index in candidates { _ = await self.follow(index, allowsIsolated: true) } }
            for link in links {
                group.addTask {
                    while (try? await Task.sleep(for: Self.probeInterval)) != nil {
                        if await link.isHealthy(in: self.site) { return }
                    }
                }
            }
            await group.next()
            group.cancelAll()
        }
    }

    /// Follows one node, and returns why that has ended.
    private func follow(_ index: Int, allowsIsolated: Bool) async -> LinkError {
        guard !Task.isCancelled else { return LinkError("was not contacted") }
        let link: PeerLink = links[index]
        var error: LinkError
        var delay: Duration = Self.overLimitDelay
        repeat {
            error = await read(link, allowsIsolated: allowsIsolated, nextSnapshotAt: now + delay.wholeMilliseconds)
            delay = min(delay * 2, Self.longestOverLimitDelay)
        } while error == Self.snapshotWanted
        disconnect(index, because: Task.isCancelled ? nil : "\(link.url) \(error.why)")
        if error.isOverLimit { try? await Task.sleep(for: Self.overLimitDelay) }
        return error
    }

    private func read(_ link: PeerLink, allowsIsolated: Bool, nextSnapshotAt: Int64) async -> LinkError {
        var builder = CopyBuilder(site: site, maxBytes: maxBytes, previous: view.copy(ofSite: site)) { [view, site] in
            Set(view.siteFailovers.filter { $0.value.contains(site) }.keys)
        }
        return await link.read(allowsIsolated: allowsIsolated) { message in
            guard let commit = try builder.apply(message, now: view.clock.unixMilliseconds()) else { return }
            publish(commit, from: link, isIsolated: allowsIsolated)
            if now >= nextSnapshotAt, builder.wantsSnapshot { throw Self.snapshotWanted }
        }
    }

    /// Stops using the site for failover if it has been disconnected for too long.
    func expire(after maxStale: Duration) {
        state.withLock { status in
            guard !status.isExpired, status.url == nil, now - status.contactAt >= maxStale.wholeMilliseconds else {
                return
            }
            status.isExpired = true
            view.update(site: site, services: nil) { $0.isExpired = true }
            logger.warning("site \(site) is not a failover target until it reconnects (--peer-site-max-stale)")
        }
    }

    private func publish(_ commit: CopyBuilder.Commit, from link: PeerLink, isIsolated: Bool) {
        state.withLock { status in
            status.contactAt = now
            guard commit.services?.isEmpty != true else { return }
            view.update(site: site, services: commit.services) { peer in
                peer.copy = commit.copy
                peer.isConnected = !isIsolated
                peer.isExpired = false
                peer.staleSince = nil
            }
            status.instances = commit.copy.instanceCount
            status.bytes = commit.copy.bytes
            let wasWhole: Bool = exchange(&status.omittedServices, with: commit.copy.omittedServices).isEmpty
            if wasWhole, let problem = status.memoryProblem { logger.warning("site \(site): \(problem)") }
            guard status.url == nil else { return }
            status.connections += 1
            status.url = link.url
            status.isExpired = false
            status.isIsolated = isIsolated
            if !isIsolated { status.problems = [:] }
            logger.info("following site \(site) through \(isIsolated ? "the isolated node " : "")\(link.url)")
        }
    }

    private func disconnect(_ index: Int, because problem: String?) {
        state.withLock { status in
            if status.url.take() != nil {
                view.update(site: site, services: []) { peer in
                    peer.isConnected = false
                    peer.staleSince = status.contactAt
                }
            }
            guard let problem, status.problems.updateValue(problem, forKey: index) != problem else { return }
            logger.warning("cannot follow site \(site): \(problem)")
        }
    }
}
