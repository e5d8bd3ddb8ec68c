import APISupport
package import FeatureAPI
import HTTPServer
import RegistryService
import RegistryStore
package import Settings

/// Serves the etcd v2 and v3 APIs.
package struct EtcdFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.listeners: EtcdSettings.all]

    package let configuration: EtcdAPIConfiguration

    package init(_ values: SettingValues, plan: inout ServerPlan) {
        configuration = EtcdAPIConfiguration(values)
        plan.apiListeners.append((EtcdSettings.etcd.spec.name, configuration.endpoints))
        plan.advertisedHosts += configuration.advertisedHosts
    }

    package func prepare(_ server: Server) {
        server.etcdKeyMappings += Keyspace.keyMappings(below: server.registry.layout.prefixBytes)
    }

    package func start(_ server: Server, _ services: SharedServices) async throws(UserError) {
        let access: EtcdClientAccess? = server.externalEtcd.map { external in
            EtcdClientAccess(
                v3: external.v3, otherTenantsKeys: external.otherTenantsKeys,
                fullKeyspace: external.makeFullMirror.map { Self.fullKeyspace($0, server) })
        }
        let storage = EtcdPart.Storage(
            registry: server.registry, externalWriter: server.externalStore?.store,
            durability: server.storage?.durability, externalEtcd: access, revisionMarker: server.cluster?.revisionMarker
        )
        let part = try await EtcdPart.start(
            configuration, context: server.context, storage: storage,
            authenticator: server.plan.isOpen ? nil : server.access, guards: services.guards,
            tls: server.plan.http.tls, clock: server.clock)
        part.tenants.addRoutes(to: &server.http.routes, requiresTokens: !server.plan.isOpen)
        server.add(part, .apis)
        server.deadlines.append(part.tenants)
        server.addSweeper(of: .confinedKeys(of: server.registry), services)
        server.add(server.externalStore.map { ExternalDirectoryExpiry(tenants: part.tenants, writer: $0.store) })
        if let full = access?.fullKeyspace, let makeMirror = server.externalEtcd?.makeFullMirror {
            let outside: FullKeyspace = Self.fullKeyspace(makeMirror, server, skipsPrefix: true)
            for keyspace in [full, outside] { server.add(FullKeyspacePart(keyspace), .externalStore) }
            server.externalKeys = { () async throws(APIError) in
                // The full mirror has a second copy of the registry, which fits only while that is small.
                if !outside.counts.isFollowed, let keys = try? await Self.keys(of: full) { return keys }
                return try await Self.keys(of: outside)
            }
        }
    }

    private static func keys(of full: FullKeyspace) async throws(APIError) -> ExternalKeys {
        do throws(V2Error) {
            let keyspace: Keyspace = try await full.keyspace()
            return (keyspace.registry, keyspace.writer ?? keyspace.registry)
        } catch {
            throw APIError(
                .serviceUnavailable, "Failed to read the etcd cluster",
                detail: String(decoding: error.cause, as: UTF8.self))
        }
    }

    private static func fullKeyspace(
        _ makeMirror: @escaping ExternalEtcd.MakeMirror, _ server: Server, skipsPrefix: Bool = false
    ) -> FullKeyspace {
        let (registry, clock) = (server.registry, server.clock)
        let prefix: [UInt8] = registry.layout.prefixBytes
        return FullKeyspace(besides: prefix, clock: clock, revision: { registry.revision }) {
            let (copy, store) = makeMirror(
                FullKeyspace.keyMappings(besides: prefix), skipsPrefix ? KeyRange(prefix: prefix) : nil)
            return FullKeyspace.Source(
                keyspace: Keyspace(
                    registry: copy, writer: store, externallyExpiredPrefix: prefix, numbers: .clusters, clock: clock),
                writer: store, run: { await store.run() }, hasContent: { store.status.hasContent },
                isOverLimit: { store.isOverLimit }, show: { _ = await store.waitForRevision($0, milliseconds: 1_000) })
        }
    }
}
