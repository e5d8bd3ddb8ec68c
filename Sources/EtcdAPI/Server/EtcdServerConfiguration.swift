package import GRPC
package import HTTPServer

/// Where the etcd port listens and what its connections may cost.
package struct EtcdServerConfiguration: Sendable {
    package var addresses: [ListenAddress]
    /// Of connections that speak HTTP/1.1. Their `heldBytes` are shared by both kinds.
    package var limits: HTTPLimits
    /// Has all connections speak TLS; nil: none does.
    package var tls: TLSFront?
    /// The Origin and Host checks. They do not apply to gRPC calls.
    package var browserGuard = BrowserGuard()
    /// Bounds of connections that speak HTTP/2.
    package var grpc = GRPCServerConfiguration()

    package init(addresses: [ListenAddress]) {
        self.addresses = addresses
        limits = HTTPLimits()
        limits.headerFieldBytes = 32_768
        limits.headerBytes = 65_536
        limits.headerFields = 256
        limits.bodyBytes = EtcdHTTPHandler.bodyBytesMax
        limits.headTimeout = .seconds(30)
        limits.bodyTimeout = .seconds(30)
        limits.idleTimeout = .seconds(120)
        limits.drainTimeout = .seconds(5)
    }
}
