import DNSClient
import Files
import NIOCore
import Settings

extension ResolvConf {
    /// The limit on the total time for one query, whatever the options.
    private static let maxTotalTimeout = Duration.seconds(30)
    private static let maxFileBytes: Int = 1 << 20

    /// Reads a file. As with other resolvers, a missing file is empty.
    static func read(_ path: String) throws(UserError) -> ResolvConf {
        do {
            return parse(try TextFile.text(path, maxBytes: maxFileBytes, invalidBytes: .keep))
        } catch {
            guard FileStatus(path) != nil else { return parse("") }
            throw UserError(
                what: "--forward \(path)", why: error.why,
                remedy: "use a readable resolv.conf file, a list of servers, or 'off'")
        }
    }

    /// Returns the upstreams to use. Like other resolvers, it falls back to 127.0.0.1 if the file lists no servers.
    ///
    /// - Parameter policy: Overrides the file's policy.
    func upstreams(policy: ForwardPolicy?) -> Upstreams {
        let loopback = (try? SocketAddress(ipAddress: "127.0.0.1", port: 53)).map { [$0] } ?? []
        var upstreams = Upstreams(
            servers: (nameservers.isEmpty ? loopback : nameservers).map { .plain($0) },
            policy: policy ?? (rotates ? .rotate : .sequential))
        guard timeout != nil || attempts != nil else { return upstreams }
        if let timeout { upstreams.queryTimeout = timeout }
        upstreams.attempts = attempts
        let tries = attempts.map { $0 * upstreams.servers.count } ?? upstreams.servers.count + 1
        upstreams.totalTimeout = min(Self.maxTotalTimeout, upstreams.queryTimeout * tries)
        return upstreams
    }
}
