import Logging
import Persistence
import ServiceLifecycle

/// Prints the startup line once all listeners are open and the node is ready to serve.
struct StartupAnnouncer: Service, ServerPart {
    private let parts: ServerParts
    private let settings: ServeSettings
    private let manager: ServiceManager
    private let logger: Logger
    /// Finishes when the HTTP listeners, which open last, are bound.
    private let opening: AsyncStream<Void>
    private let opened: AsyncStream<Void>.Continuation

    init(_ parts: ServerParts, _ settings: ServeSettings, _ manager: ServiceManager, logger: Logger) {
        self.manager = manager
        self.parts = parts
        self.settings = settings
        self.logger = logger
        (opening, opened) = AsyncStream.makeStream()
    }

    /// Signals that the HTTP listeners are bound.
    func listening() { opened.finish() }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            for await _ in opening {}
            guard !Task.isCancelled else { return }
            parts.readiness.started()
            await parts.waitUntilReady(logger)
            guard !Task.isCancelled else { return }
            var line = StartupLine(settings)
            parts.complete(&line)
            StandardStreams.print(line.description)
            manager.ready(at: line.places)
            logger.info("ready; registrations are stored \(locationPhrase)")
        }
        try? await gracefulShutdown()
    }

    private var locationPhrase: String {
        settings.data.map { "in \($0.directory), sync \($0.sync.rawValue)" } ?? settings.store.account.locationPhrase
    }
}
