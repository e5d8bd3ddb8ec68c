package import Basics
package import NIOCore
package import NIOPosix

/// The services that the runtime offers to every feature of a server.
package struct ServerContext: Sendable {
    /// The name of this node.
    package let node: String
    package let logs: LogFactory
    package let parts: ServerParts
    /// Every TCP listener must be put under this limit.
    package let connectionLimiter: ConnectionLimiter
    /// The sockets inherited from the service manager, which replace the configured listen addresses.
    package let sockets: InheritedSockets
    /// The listen addresses that the machine does not currently have.
    package let missingAddresses: MissingAddresses
    /// The sizes of the registry, the caches and the buffers.
    package let memory: MemoryPlan
    /// The budget for the connections and waiting requests of all HTTP listeners. Nil without a memory limit.
    package let connectionMemory: MemoryBudget?

    package init(
        node: String, logs: LogFactory, parts: ServerParts, connectionLimiter: ConnectionLimiter,
        sockets: InheritedSockets, listeners: [MissingAddresses.Listener], memory: MemoryPlan = .unlimited
    ) {
        self.node = node
        self.logs = logs
        self.parts = parts
        self.connectionLimiter = connectionLimiter
        self.sockets = sockets
        missingAddresses = MissingAddresses(listeners, logs: logs)
        self.memory = memory
        connectionMemory = memory.limit == nil ? nil : MemoryBudget(limit: memory.bytes(for: .connections))
    }

    /// The event loop of the hang monitor and the watchdog. Nothing on it waits for a lock.
    package static let monitorLoop: any EventLoop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()

    /// The event loops of the HTTP listeners.
    ///
    /// They start no work for the store while its lock is held, so a deadlocked server can still report its state. Slow
    /// requests are handled in tasks, so a few loops are enough.
    package static let operatorLoops: MultiThreadedEventLoopGroup = .init(numberOfThreads: max(1, System.coreCount / 4))
}
