import Logging
import Persistence
import ServiceLifecycle

/// Prints the start line when everything listens and the node has something to answer from.
struct Announcement: Service, ServerPart {
    private let parts: ServerParts
    private let settings: ServeSettings
    private let manager: ServiceManager
    private let logger: Logger
    /// Ends when the HTTP listeners are there, which come last.
    private let opening: AsyncStream<Void>
    private let opened: AsyncStream<Void>.Continuation

    init(_ parts: ServerParts, _ settings: ServeSettings, _ manager: ServiceManager, logger: Logger) {
        self.manager = manager
        self.parts = parts
        self.settings = settings
        self.logger = logger
        (opening, opened) = AsyncStream.makeStream()
    }

    /// The HTTP listeners are there.
    func listening() { opened.finish() }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            for await _ in opening {}
            guard !Task.isCancelled else { return }
            parts.readiness.started()
            await parts.waitUntilReady(logger)
            guard !Task.isCancelled else { return }
            var line = StartLine(settings)
            parts.complete(&line)
            StandardStreams.print(line.description)
            manager.ready(at: line.places)
            logger.info("ready; registrations are stored \(whereabouts)")
        }
        try? await gracefulShutdown()
    }

    private var whereabouts: String {
        settings.data.map { "in \($0.directory), sync \($0.sync.rawValue)" } ?? settings.store.account.whereabouts
    }
}
