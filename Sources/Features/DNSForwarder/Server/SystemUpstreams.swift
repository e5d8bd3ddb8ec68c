import DNSClient
import FoundationEssentials
import NIOCore

/// Selects the resolv.conf file that lists the machine's upstream servers.
struct SystemUpstreams {
    var resolverPath: String = ResolvConf.systemPath
    /// The file in which systemd-resolved lists its own upstreams.
    var resolvedPath: String = "/run/systemd/resolve/resolv.conf"

    /// Bypasses systemd-resolved if it is the only other server, because it may forward queries back to regdns.
    func path(listeners: [SocketAddress]) -> String {
        let target: String? = try? FileManager.default.destinationOfSymbolicLink(atPath: resolverPath)
        if target?.hasSuffix("run/systemd/resolve/stub-resolv.conf") == true { return resolvedPath }
        let listed: [SocketAddress] = Self.servers(in: resolverPath)
        guard listed.contains(where: ResolvConf.isResolvedStub),
            Forwarder.excluding(listed, listeners: listeners).allSatisfy(ResolvConf.isResolvedStub)
        else { return resolverPath }
        // A container on the host's network lacks that file, and the file omits servers on other ports than 53.
        return Self.servers(in: resolvedPath).isEmpty ? resolverPath : resolvedPath
    }

    private static func servers(in path: String) -> [SocketAddress] { (try? ResolvConf.read(path))?.nameservers ?? [] }
}
