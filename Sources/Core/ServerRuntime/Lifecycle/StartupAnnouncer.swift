package import Logging
import ServiceLifecycle

/// Prints the startup line once all listeners are open and the node is ready to serve.
package struct StartupAnnouncer: Service, ServerPart {
    private let parts: ServerParts
    private let line: StartupLine
    private let storageLocation: String
    private let manager: ServiceManager
    private let logger: Logger
    /// Finishes when the HTTP listeners, which open last, are bound.
    private let listenersBound: AsyncStream<Void>
    private let listenersBoundContinuation: AsyncStream<Void>.Continuation

    /// - Parameter storageLocation: Completes the log message "registrations are stored …".
    package init(
        _ line: StartupLine, storageLocation: String, parts: ServerParts, manager: ServiceManager, logger: Logger
    ) {
        self.manager = manager
        self.parts = parts
        self.line = line
        self.storageLocation = storageLocation
        self.logger = logger
        (listenersBound, listenersBoundContinuation) = AsyncStream.makeStream()
    }

    /// Signals that the HTTP listeners are bound.
    package func listening() { listenersBoundContinuation.finish() }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            for await _ in listenersBound {}
            guard !Task.isCancelled else { return }
            parts.readiness.started()
            await parts.waitUntilReady(logger)
            guard !Task.isCancelled else { return }
            var line = line
            parts.complete(&line)
            StandardStreams.print(line.description)
            manager.ready(at: line.addresses)
            logger.info("ready; registrations are stored \(storageLocation)")
        }
        try? await gracefulShutdown()
    }
}
