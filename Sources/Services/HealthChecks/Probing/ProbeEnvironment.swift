import NIOCore
import NIOPosix
import TLS

/// How probes reach the outside world. Tests replace it.
struct ProbeNetwork: Sendable {
    /// Resolves a name. Called on a thread that may block.
    var lookUp: @Sendable (_ name: String) -> NameLookupResult = NameLookupResult.fromSystem
    /// Starts the connection of a TCP probe, and returns its descriptor.
    var openSocket: @Sendable (SocketAddress) -> Result<Int32, IOError> = TCPConnector.openSocket
    /// Makes the connection of an HTTP or gRPC probe.
    var connect: @Sendable (ClientBootstrap, SocketAddress) -> EventLoopFuture<any Channel> = { $0.connect(to: $1) }
    /// The trusted CAs in PEM format, or nil for the system trust store.
    var trustedCAs: [UInt8]?
}

/// What all probes of a scheduler share. Confined to `loop`.
final class ProbeEnvironment {
    private struct TLSOptions: Hashable {
        let applicationProtocol: String
        let verifiesServer: Bool
    }

    let loop: any EventLoop
    let policy: TargetPolicy
    let network: ProbeNetwork
    let resolver: NameResolver
    let tcp: TCPConnector
    /// Created on first use, because loading the trust store is slow. There are at most four.
    private var tlsClients: [TLSOptions: ClientTLS] = [:]

    init(loop: any EventLoop, policy: TargetPolicy, network: ProbeNetwork) {
        self.loop = loop
        self.policy = policy
        self.network = network
        resolver = NameResolver(loop: loop, lookUp: network.lookUp)
        tcp = TCPConnector(loop: loop, open: network.openSocket)
    }

    func tls(applicationProtocol: String, verifiesServer: Bool) throws(TLSMaterialError) -> ClientTLS {
        let options = TLSOptions(applicationProtocol: applicationProtocol, verifiesServer: verifiesServer)
        if let client = tlsClients[options] { return client }
        let client = try ClientTLS(
            TLSMaterial(authorities: network.trustedCAs), protocols: [applicationProtocol],
            verifiesServer: verifiesServer)
        tlsClients[options] = client
        return client
    }
}
