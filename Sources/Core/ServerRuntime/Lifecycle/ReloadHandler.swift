package import Logging
import ServiceLifecycle
package import UnixSignals

/// Reloads settings and files on SIGHUP.
package struct ReloadHandler: Service, ServerPart {
    /// The SIGHUP signals. They are trapped first thing at startup, because the default action terminates the process.
    /// Signals that arrive before the services run are buffered.
    private let signals: UnixSignalsSequence
    private let logger: Logger
    private let parts: ServerParts
    private let manager: ServiceManager
    private let reloadSettings: @Sendable () async -> Void

    package init(
        signals: UnixSignalsSequence, parts: ServerParts, manager: ServiceManager, logger: Logger,
        reloadSettings: @escaping @Sendable () async -> Void
    ) {
        self.signals = signals
        self.parts = parts
        self.manager = manager
        self.logger = logger
        self.reloadSettings = reloadSettings
    }

    package func run() async throws {
        // Signals that arrive during a reload are coalesced into one more reload.
        let (requests, request) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { for await _ in self.signals { request.yield() } }
                for await _ in requests {
                    self.manager.reloading()
                    self.logger.notice(
                        "SIGHUP: reloading settings, zone files, upstreams, certificates and keys")
                    await self.reloadSettings()
                    await self.parts.reload()
                    self.manager.reloaded()
                }
            }
        }
    }
}
