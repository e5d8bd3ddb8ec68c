import Basics
import Catalogs
import DNSServer
import RegistryStore

/// Builds the sources, which discover services that do not register themselves.
extension Composition {
    func makeCatalogs(
        _ registry: Registry, writer: any RegistryWriter, _ gossip: GossipService?, _ view: DNSView
    ) throws(UserError) -> CatalogsPart? {
        let maker = SourceFactory(
            settings: settings, logs: logs, clock: clock, registry: registry, writer: writer, gossip: gossip,
            view: view)
        return CatalogsPart(
            [
                try maker.files(),
                try maker.docker(),
                maker.kubernetes(),
                try maker.eureka(),
                try maker.consul(),
                try maker.ssdp(),
            ].compactMap { $0 })
    }
}

/// Creates sources from the settings. Each kind has a method in its own file, which returns nil if that source is not
/// configured.
struct SourceFactory {
    let settings: ServeSettings
    let logs: LogFactory
    let clock: RegistryClock
    let registry: Registry
    let writer: any RegistryWriter
    let gossip: GossipService?
    let view: DNSView

    func follow(
        _ source: some CatalogSource, _ rules: CatalogRules, initialLoad: InitialLoad? = nil
    ) -> CatalogFollower {
        var rules = rules
        var members: @Sendable (Bool) -> [String] = { _ in [] }
        if case .shared(let name) = rules.scope {
            if let gossip {
                members = { gossip.sharers(of: name, hasSource: $0) }
            } else if settings.store.account.isExternal {
                // Nodes that share an external store do not know about each other, so each owns its own copy of the
                // instances, and an instance stays while any node sees it. With a single shared owner, a node with an
                // older listing would undo the writes of the others.
                rules.scope = .node
                rules.sharesStore = true
            }
        }
        return CatalogFollower(
            source, rules, registry: registry, writer: writer, time: .system(clock),
            isComplete: { [gossip] in gossip == nil || gossip?.notReady == nil }, members: members,
            initialLoad: initialLoad, logger: logs.logger("catalogs"))
    }
}
