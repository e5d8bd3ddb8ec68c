import Basics
import DNSServer
import Logging
import RegistryStore
import Synchronization

/// Keeps this node's copy of one site current, using one of that site's nodes at a time.
final class SiteFollower: Sendable {
    /// Each attempt transfers as much as fits.
    private static let overLimitDelay: Duration = .seconds(10)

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
        state = Mutex(PeerStatus(site: peer.name, contactAt: view.clock.monotonicMilliseconds()))
    }

    var status: PeerStatus { state.withLock { $0 } }
    private var now: Int64 { view.clock.monotonicMilliseconds() }

    /// Tries the URLs in order until it is cancelled, and waits only after the last.
    func run() async {
        var backoff = RetryBackoff(longest: 2_000)
        var random = SystemRandomNumberGenerator()
        while !Task.isCancelled {
            let start: Int64 = now
            for (index, link) in links.enumerated() {
                var builder = CopyBuilder(site: site, maxBytes: maxBytes)
                let error: LinkError = await link.read { message in
                    if let commit = try builder.apply(message) { publish(commit, from: link) }
                }
                guard !Task.isCancelled else { return }
                record("\(link.url) \(error.why)", at: index)
                if error.isOverLimit { try? await Task.sleep(for: Self.overLimitDelay) }
            }
            try? await Task.sleep(for: .milliseconds(backoff.next(afterUse: now - start, random: &random)))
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

    private func publish(_ commit: CopyBuilder.Commit, from link: PeerLink) {
        state.withLock { status in
            status.contactAt = now
            guard commit.services?.isEmpty != true else { return }
            view.update(site: site, services: commit.services) { peer in
                peer.copy = commit.copy
                peer.isConnected = true
                peer.isExpired = false
            }
            status.instances = commit.copy.instanceCount
            status.bytes = commit.copy.bytes
            guard status.url == nil else { return }
            status.connections += 1
            status.url = link.url
            status.isExpired = false
            status.problems = [:]
            logger.info("following site \(site) through \(link.url)")
        }
    }

    private func record(_ problem: String, at index: Int) {
        state.withLock { status in
            if status.url.take() != nil { view.update(site: site, services: []) { $0.isConnected = false } }
            guard status.problems.updateValue(problem, forKey: index) != problem else { return }
            logger.warning("cannot follow site \(site): \(problem)")
        }
    }
}
