import Logging
import RegistryStore
import Synchronization

/// Warns once if an instance can be both a CNAME and an SRV record. SkyDNS clients expect both, but a resolver applies
/// a cached CNAME to every type (RFC 1034 §3.6.2), and the SRV query then never reaches this server.
final class AliasLogger: RegistryObserver {
    private let view: DNSView
    private let logger: Logger
    private let hasLogged = Atomic(false)

    /// - Parameter logger: It is called under the store's lock, so it must not block.
    init(view: DNSView, logger: Logger) {
        self.view = view
        self.logger = logger
    }

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        guard !hasLogged.load(ordering: .relaxed) else { return }
        let changes = batch.changes.span
        for index in changes.indices where changes[index].contentChanged {
            guard let entry = changes[index].current, case .name? = entry.host, entry.registration?.port != 0,
                let identity = entry.identity
            else { continue }
            guard !view.configuration.flattensAliases else { return }
            hasLogged.store(true, ordering: .relaxed)
            return logger.warning(
                """
                a service whose only instance has a host name is a CNAME, which hides its SRV record behind a caching \
                resolver; set --flatten-aliases true if clients use one
                """, metadata: ["service": "\(identity.service)", "id": "\(identity.id)"])
        }
    }
}
