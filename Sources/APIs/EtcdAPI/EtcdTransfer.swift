package import HTTPServer
package import RegistryStore

extension Keyspace {
    /// The v2 directories that clients created explicitly, parents first, with the Unix milliseconds at which each
    /// expires.
    package static func explicitDirectories(
        in registry: Registry, of tenant: Namespace
    ) -> [(path: [UInt8], expiry: Int64?)] {
        DirectoryMarker.all(in: registry, of: tenant.with(.directories)).compactMap { entry in
            DirectoryMarker.path(of: entry.key).map { ($0, DirectoryMarker(entry).end) }
        }
    }
}

extension FullKeyspace {
    /// The copy of the etcd cluster's keys that start with a slash, and the writer for them.
    package func store() async throws(APIError) -> (registry: Registry, writer: any RegistryWriter) {
        do throws(V2Error) {
            let keyspace = try await keyspace()
            return (keyspace.registry, keyspace.writer ?? keyspace.registry)
        } catch {
            throw APIError(
                .serviceUnavailable, "Failed to read the etcd cluster",
                detail: String(decoding: error.cause, as: UTF8.self))
        }
    }
}
