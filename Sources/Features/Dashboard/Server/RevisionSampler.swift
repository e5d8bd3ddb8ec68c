package import RegistryStore
import ServerRuntime
import ServiceLifecycle

/// Samples the registry's revision once a second, so that the dashboard can show when entries changed.
package struct RevisionSampler: Service, ServerPart {
    package let times = RevisionTimes()
    private let registry: Registry

    package init(registry: Registry) { self.registry = registry }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            repeat { times.note(registry.revision) } while (try? await Task.sleep(for: .seconds(1))) != nil
        }
    }
}
