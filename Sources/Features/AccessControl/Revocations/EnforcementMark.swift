import APISupport
import HealthChecks
import RegistryStore

/// The leased entry by which a node shows, in an external store, that its release enforces revocations.
///
/// It accompanies the node's `PresenceRecord`, whose value earlier releases compare byte for byte.
struct EnforcementMark: Sendable {
    private static let leaseMilliseconds: Int64 = 15_000
    private static let renewalMilliseconds: Int64 = 5_000
    /// How long the presence record of a current node can lack its mark, with a margin.
    static let maxDelayMilliseconds: Int64 = 2 * renewalMilliseconds + 2_000

    private let registry: Registry
    private let clock: RegistryClock
    /// The monotonic time of the last attempt.
    private var writtenAt: Int64?

    init(registry: Registry, clock: RegistryClock) {
        self.registry = registry
        self.clock = clock
    }

    /// Returns the other nodes that have a presence record but no mark.
    static func olderNodes(in registry: Registry) -> [String] {
        PresenceRecord.nodes(in: registry).filter { $0 != registry.node && !exists(for: $0, in: registry) }
    }

    private static func exists(for node: String, in registry: Registry) -> Bool {
        registry.entry(namespace: Revocation.namespace, key: key(of: node)) != nil
    }

    private static func key(of node: String) -> [UInt8] { Array("node/".utf8) + KeyLayout.definitionKey(of: node) }

    mutating func renewIfDue(through writer: any RegistryWriter) async {
        let now: Int64 = clock.monotonicMilliseconds()
        guard writtenAt.map({ now - $0 >= Self.renewalMilliseconds }) ?? true,
            PresenceRecord.exists(for: registry.node, in: registry)
        else { return }
        writtenAt = now
        let key: [UInt8] = Self.key(of: registry.node)
        let intent: Intent =
            Self.exists(for: registry.node, in: registry)
            ? .renew(namespace: Revocation.namespace, key: key)
            : .put(
                namespace: Revocation.namespace, key: key, value: .bytes(Array("{}".utf8)),
                lease: .own(milliseconds: Self.leaseMilliseconds))
        // The store reports its own outages, and the next renewal tries again.
        _ = try? await writer.apply([intent])
    }
}
