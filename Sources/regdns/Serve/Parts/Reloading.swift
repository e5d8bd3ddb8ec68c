import Logging
import ServiceLifecycle
import UnixSignals

/// SIGHUP: reads again what can change while the server runs.
struct Reloading: Service, ServerPart {
    /// Trapped before anything else is done, for the signal ends a process that does not wait for it. What comes before
    /// the services run waits for them.
    let signals: UnixSignalsSequence
    let logger: Logger
    let parts: ServerParts
    let settings: SettingsInForce
    let manager: ServiceManager

    func run() async throws {
        // Any number of signals that come while files are read are one wish to read them once more.
        let (wishes, wish) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { for await _ in self.signals { wish.yield() } }
                for await _ in wishes {
                    self.manager.reloading()
                    self.logger.notice(
                        "SIGHUP: reloading settings, zone files, upstreams, certificates and keys")
                    await self.settings.readAgain()
                    await self.parts.reload()
                    self.manager.reloaded()
                }
            }
        }
    }
}
