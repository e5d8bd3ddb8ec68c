package import Basics
package import NIOCore

/// Serves gRPC on connections that the caller accepts.
package struct GRPCServer: Sendable {
    let routes: GRPCRoutes
    let configuration: GRPCServerConfiguration
    /// The memory budget for requests and responses, shared by all connections.
    let memoryBudget: MemoryBudget
    package let metrics = GRPCMetrics()

    /// - Parameters:
    ///   - routes: The methods to serve. Any other call fails with `Unimplemented`.
    ///   - memoryBudget: The memory budget for requests and responses, shared by all connections.
    package init(routes: GRPCRoutes, configuration: GRPCServerConfiguration, memoryBudget: MemoryBudget) {
        self.routes = routes
        self.configuration = configuration
        self.memoryBudget = memoryBudget
    }

    /// Appends the HTTP/2 and gRPC handler to a channel's pipeline. Must be called on the channel's event loop, before
    /// the client's preface has been consumed.
    ///
    /// The handler enforces its own timeouts, and drains the connection on `ChannelShouldQuiesceEvent`.
    ///
    /// - Parameters:
    ///   - requests: Handles requests whose content type is not gRPC. If nil, they are rejected.
    ///   - closeGracefully: Closes the connection gracefully after GOAWAY has been flushed, because a plain close could
    ///     discard that frame. Called at most once, on the event loop.
    package func configure(
        _ channel: any Channel, requests: (any HTTP2RequestHandlerFactory)? = nil,
        closeGracefully: @escaping (any Channel) -> Void
    ) throws {
        try channel.pipeline.syncOperations.addHandler(
            ServerConnection(server: self, channel: channel, requests: requests, closeChannel: closeGracefully))
    }
}
