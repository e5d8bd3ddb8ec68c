package import DNSServer
import Logging
package import RegistryStore
import ServerRuntime
import ServiceLifecycle

/// Publishes this node's `NodeLocation`, and passes those of all nodes to the DNS server.
///
/// Nothing is stored in the instances. The zone therefore applies to every API and source, whichever node received the
/// registration, and follows a change of `--locality`.
package struct NodeLocator: Service, ServerPart {
    private static let interval: Duration = .milliseconds(500)
    private static let renewalMilliseconds: Int64 = 3_600_000
    /// The pause after a write has failed, or another node of the same name has overwritten it.
    private static let retryMilliseconds: Int64 = 10_000

    /// Nil without `--locality`.
    private let own: NodeLocation?
    /// Whether other nodes share the registry.
    private let isShared: Bool
    private let registry: Registry
    private let writer: any RegistryWriter
    private let dns: DNSPart
    private let clock: RegistryClock
    private let logger: Logger

    /// Applies the locations that are already known, so that the first response has them.
    package init(_ server: Server, dns: DNSPart, writer: any RegistryWriter) {
        own = server.plan.dns.localities.node.map { NodeLocation(locality: $0, addresses: server.plan.ownAddresses) }
        isShared = server.cluster != nil || server.registry.isMirror
        registry = server.registry
        self.writer = writer
        self.dns = dns
        clock = server.clock
        logger = server.context.logs.logger("dns")
        apply(isShared ? NodeLocation.entries(in: registry) : [])
    }

    package func run() async throws {
        guard isShared else { return try await gracefulShutdown() }
        await cancelWhenGracefulShutdown {
            // A slow write must not delay the other nodes' locations.
            async let publishing: Void = publish()
            await follow()
            await publishing
        }
    }

    private func follow() async {
        var applied: [Entry]?
        repeat {
            let entries: [Entry] = NodeLocation.entries(in: registry)
            if applied?.elementsEqual(entries, by: ===) != true { apply(entries) }
            applied = entries
        } while (try? await Task.sleep(for: Self.interval)) != nil
    }

    private func apply(_ entries: [Entry]) {
        // This node's stored record may be from before a restart with other settings.
        let ownKey: [UInt8] = NodeLocation.key(of: registry.node)
        let others: [NodeLocation] = entries.filter { $0.key != ownKey }.compactMap { NodeLocation($0) }
        dns.locate(nodeAddresses: NodeLocation.localities(of: others + [own].compactMap(\.self)))
    }

    private func publish() async {
        let delete: Intent = .delete(namespace: NodeLocation.namespace, key: NodeLocation.key(of: registry.node))
        var attemptedAt: Int64?
        var hasWarned: Bool = false
        repeat {
            let stored: NodeLocation? = NodeLocation(of: registry.node, in: registry)
            guard own != nil || stored != nil, writer.hasContent, !registry.completeness.has(.loading) else { continue }
            let now: Int64 = clock.monotonicMilliseconds()
            let pause: Int64 = stored == own ? Self.renewalMilliseconds : Self.retryMilliseconds
            if let attemptedAt, now - attemptedAt < pause { continue }
            attemptedAt = now
            do throws(RegistryError) {
                try await writer.apply([own?.put(of: registry.node) ?? delete])
                hasWarned = false
            } catch {
                guard !hasWarned, !Task.isCancelled else { continue }
                hasWarned = true
                logger.warning(
                    "failed to publish --locality; other nodes may not know the zone of the instances on this one",
                    metadata: ["reason": "\(error)"])
            }
        } while (try? await Task.sleep(for: Self.interval)) != nil
    }
}
