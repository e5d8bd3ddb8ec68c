import ServerRuntime
import ServiceLifecycle

/// Mirrors all keys of an external etcd cluster for as long as v2 clients need them.
package struct FullKeyspacePart: Service, ServerPart {
    private let keyspace: FullKeyspace

    package init(_ keyspace: FullKeyspace) { self.keyspace = keyspace }

    package func run() async throws {
        await cancelWhenGracefulShutdown { await keyspace.run() }
    }
}
