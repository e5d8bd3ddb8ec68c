import Logging
import ServiceLifecycle
import UnixSignals

/// Reloads settings and files on SIGHUP.
struct ReloadHandler: Service, ServerPart {
    /// The SIGHUP signals. They are trapped first thing at startup, because the default action terminates the process.
    /// Signals that arrive before the services run are buffered.
    let signals: UnixSignalsSequence
    let logger: Logger
    let parts: ServerParts
    let settings: ActiveSettings
    let manager: ServiceManager

    func run() async throws {
        // Signals that arrive during a reload are coalesced into one more reload.
        let (wishes, wish) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { for await _ in self.signals { wish.yield() } }
                for await _ in wishes {
                    self.manager.reloading()
                    self.logger.notice(
                        "SIGHUP: reloading settings, zone files, upstreams, certificates and keys")
                    await self.settings.reloadSettings()
                    await self.parts.reload()
                    self.manager.reloaded()
                }
            }
        }
    }
}
