import Basics
import GRPC
import HTTPServer

extension GRPCServer {
    /// Creates an HTTP/2 server without gRPC routes, with the same limits as the port's HTTP/1.1 connections.
    static func httpOnly(_ limits: HTTPLimits, budget: MemoryBudget) -> GRPCServer {
        var configuration = GRPCServerConfiguration()
        configuration.maxStreams = 256
        // HTTP/2 counts 32 extra bytes per header field (RFC 9113 §6.5.2). The margin lets slightly oversized headers
        // get an error response. Until the client acknowledges this setting, NIO enforces 16 KiB and closes connections
        // that exceed it.
        configuration.headerBytesMax = limits.headerBytes + 32 * limits.headerFields + 4_096
        configuration.idleDeadline = limits.idleTimeout
        configuration.sendingDeadline = limits.writeTimeout
        return GRPCServer(routes: GRPCRoutes(), configuration: configuration, memoryBudget: budget)
    }
}
