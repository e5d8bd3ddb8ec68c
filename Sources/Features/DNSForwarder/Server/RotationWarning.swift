import DNSClient
import Logging
import NIOCore
import Synchronization

/// Warns if `options rotate` spreads the machine's lookups over this server and servers that are not regdns.
final class RotationWarning: Sendable {
    private static let pollInterval: Duration = .seconds(2)
    /// How soon the other servers are identified again, because one may be a cluster node that was down.
    private static let retryInterval: Duration = .seconds(60)

    private let listeners: [SocketAddress]
    private let logger: Logger
    private let current: Mutex<String?> = Mutex(nil)

    init(listeners: [SocketAddress], logger: Logger) {
        self.listeners = listeners
        self.logger = logger
    }

    var warnings: [String] { current.withLock { $0.map { [$0] } ?? [] } }

    /// Follows /etc/resolv.conf until the task is cancelled.
    func watch() async {
        guard listeners.contains(where: { $0.port == 53 }) else { return }
        var checked: (servers: [SocketAddress], time: ContinuousClock.Instant) = ([], .now)
        repeat {
            let others: [SocketAddress] = otherServersInRotation()
            guard others != checked.servers || !warnings.isEmpty && .now - checked.time > Self.retryInterval else {
                continue
            }
            checked = (others, .now)
            let warning: String? = await Self.warning(about: others)
            if current.withLock({ exchange(&$0, with: warning) }) != warning, let warning {
                logger.warning("\(warning)")
            }
        } while (try? await Task.sleep(for: Self.pollInterval)) != nil
    }

    private func otherServersInRotation() -> [SocketAddress] {
        guard let file = try? ResolvConf.read(ResolvConf.systemPath), file.rotates else { return [] }
        let others: [SocketAddress] = Forwarder.excluding(file.nameservers, listeners: listeners)
        return others == file.nameservers ? [] : others
    }

    private static func warning(about others: [SocketAddress]) async -> String? {
        var foreign: [String] = []
        for address in others {
            var server = NameServer(address)
            (server.attempts, server.attemptTimeout) = (2, .milliseconds(500))
            if (try? await server.regdnsVersion()) == nil { foreign.append(address.scopedIPAddress ?? "") }
        }
        guard !foreign.isEmpty else { return nil }
        return "'options rotate' in \(ResolvConf.systemPath) sends some of this machine's lookups to "
            + "\(foreign.joined(separator: " and ")) instead of regdns, so service names can fail; remove the option, "
            + "or list only regdns there and the upstreams in --forward"
    }
}
