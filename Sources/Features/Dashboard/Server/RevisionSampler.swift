package import RegistryStore
import ServerRuntime
import ServiceLifecycle

/// Samples the registry's revision once a second, so that the dashboard can show when entries changed.
package struct RevisionSampler: Service, ServerPart {
    package let times = RevisionTimes()
    private let registry: Registry
    private let writer: any RegistryWriter

    package init(registry: Registry, writer: any RegistryWriter) { (self.registry, self.writer) = (registry, writer) }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            // What the first load of an external store brings is older than the first sample.
            while !writer.hasContent, (try? await Task.sleep(for: .milliseconds(100))) != nil {}
            repeat { times.note(registry.revision) } while (try? await Task.sleep(for: .seconds(1))) != nil
        }
    }
}
