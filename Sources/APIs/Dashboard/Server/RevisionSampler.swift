import Dashboard
import RegistryStore
import ServiceLifecycle

/// Samples the registry's revision once a second, so that the dashboard can show when entries changed.
struct RevisionSampler: Service, ServerPart {
    let registry: Registry
    let times = RevisionTimes()

    func run() async throws {
        await cancelWhenGracefulShutdown {
            repeat { times.note(registry.revision) } while (try? await Task.sleep(for: .seconds(1))) != nil
        }
    }
}
