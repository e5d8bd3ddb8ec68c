import RegistryService
import RegistryStore
import ServerRuntime
import ServiceLifecycle

extension EtcdTenants: ExpiringState {
    package func extendDeadlines(afterPause milliseconds: Int64) { extendDirectories(afterPause: milliseconds) }
    package func expireDue(at now: Int64) -> Bool { expireDirectories(at: now) }
}

/// Deletes expired v2 directories from an external store.
struct ExternalDirectoryExpiry: Service, ServerPart {
    private static let pauseAfterFailure: Duration = .seconds(1)

    let tenants: EtcdTenants
    let writer: any RegistryWriter

    func run() async throws {
        await cancelWhenGracefulShutdown {
            var pause: Duration = ExpiryLoop.pause
            while (try? await Task.sleep(for: pause)) != nil {
                pause = await tenants.expireDirectories(through: writer) ? ExpiryLoop.pause : Self.pauseAfterFailure
            }
        }
    }
}
