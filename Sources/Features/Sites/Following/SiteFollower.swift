import Basics
import DNSServer
import Logging
import RegistryStore
import ServerRuntime
import Settings
import Synchronization

/// Keeps this node's copy of one site current, using one of that site's nodes at a time.
final class SiteFollower: Sendable {
    /// Each attempt transfers as much as fits.
    private static let overLimitDelay: Duration = .seconds(10)
    private static let longestOverLimitDelay: Duration = .seconds(300)
    private static let snapshotWanted = LinkError("has services that may fit now")
    private static let tokenReplaced = LinkError("has a new token")
    private static let probeInterval: Duration = .seconds(1)

    private let site: String
    private let links: [PeerLink]
    let maxBytes: Int
    private let maxStale: Duration
    private let view: DNSView
    private let logger: Logger
    /// Also held while the view is updated, so that both agree.
    private let state: Mutex<PeerStatus>

    init(_ peer: PeerConfiguration, maxBytes: Int, maxStale: Duration, view: DNSView, logger: Logger) {
        site = peer.name
        links = peer.servers.map { PeerLink($0, of: peer) }
        self.maxBytes = maxBytes
        self.maxStale = maxStale
        self.view = view
        self.logger = logger
        state = Mutex(PeerStatus(site: peer.name, maxBytes: maxBytes, contactAt: view.clock.monotonicMilliseconds()))
    }

    var status: PeerStatus { state.withLock { $0 } }
    private var now: Int64 { view.clock.monotonicMilliseconds() }
    private var unixSeconds: Int64 { view.clock.unixMilliseconds() / 1_000 }
    var credentials: [ExpiringCredential] { links.compactMap(\.token.credential) }

    /// Notices a token that has been replaced.
    func refreshTokens() { for link in links { link.token.refresh(now: unixSeconds) } }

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
        } while error == Self.snapshotWanted || error == Self.tokenReplaced
        disconnect(index, because: Task.isCancelled ? nil : "\(link.url) \(error.why)")
        if error.isOverLimit { try? await Task.sleep(for: Self.overLimitDelay) }
        return error
    }

    private func read(_ link: PeerLink, allowsIsolated: Bool, nextSnapshotAt: Int64) async -> LinkError {
        var builder = CopyBuilder(site: site, maxBytes: maxBytes, previous: view.copy(ofSite: site)) { [view, site] in
            Set(view.siteFailovers.filter { $0.value.contains(site) }.keys)
        }
        var clock = StreamClock()
        link.token.refresh(now: unixSeconds)
        let presented: TokenLifetime? = link.token.lifetime
        return await link.read(maxIsolation: allowsIsolated ? status.maxIsolation(now: now) : nil) { message in
            clock.start(at: now)
            if case .snapshot = message { update { $0.loadingURL = link.url } }
            guard let commit = try builder.apply(message, now: view.clock.unixMilliseconds()) else { return }
            var time: Int64 = now
            if case .commit(let elapsed?) = message { time = clock.time(ofElapsed: elapsed, arrivingAt: time) }
            publish(commit, writtenAt: time, from: link, isIsolated: allowsIsolated)
            if now >= nextSnapshotAt, builder.wantsSnapshot { throw Self.snapshotWanted }
            // The other site reports the old token for as long as this stream uses it.
            guard let presented, unixSeconds >= presented.noticeStart else { return }
            if link.token.lifetime?.expiry ?? .max > presented.expiry { throw Self.tokenReplaced }
        }
    }

    /// Marks a copy that has become too old.
    func checkAge() { update { _ in } }

    /// Changes the status, and passes its effects and those of a commit on to the view.
    private func update(with commit: CopyBuilder.Commit? = nil, _ change: (inout PeerStatus) -> Void) {
        state.withLock { status in
            let old: PeerStatus = status
            change(&status)
            status.age(to: now, maxStale: maxStale)
            var services: Set<String>? = if let commit { commit.services } else { [] }
            if status.isExpired != old.isExpired { services = nil }
            guard services != [] || status.state != old.state || commit != nil && status.isBehind else { return }
            view.update(site: site, services: services) { peer in
                if let commit { peer.copy = commit.copy }
                peer.isConnected = status.state == .connected
                peer.isExpired = status.isExpired
                peer.staleSince = status.isCurrent ? nil : status.contactAt
            }
            guard status.isExpired, !old.isExpired else { return }
            logger.warning("site \(site) is not a failover target until its copy is renewed (--peer-site-max-stale)")
        }
    }

    private func publish(_ commit: CopyBuilder.Commit, writtenAt time: Int64, from link: PeerLink, isIsolated: Bool) {
        update(with: commit) { status in
            status.contactAt = time
            if !isIsolated { status.inSyncAt = time }
            status.loadingURL = nil
            status.instances = commit.copy.instanceCount
            status.bytes = commit.copy.bytes
            let wasWhole: Bool = exchange(&status.omittedServices, with: commit.copy.omittedServices).isEmpty
            if wasWhole, let problem = status.memoryProblem { logger.warning("site \(site): \(problem)") }
            guard status.url == nil else { return }
            status.connections += 1
            status.url = link.url
            status.isIsolated = isIsolated
            if !isIsolated { status.problems = [:] }
            logger.info("following site \(site) through \(isIsolated ? "the isolated node " : "")\(link.url)")
        }
    }

    private func disconnect(_ index: Int, because problem: String?) {
        update { status in
            (status.url, status.loadingURL) = (nil, nil)
            guard let problem, status.problems.updateValue(problem, forKey: index) != problem else { return }
            logger.warning("cannot follow site \(site): \(problem)")
        }
    }
}
