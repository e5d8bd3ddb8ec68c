import Basics
import Catalogs
import DNSServer
import RegistryStore

/// Sources of services that do not register themselves.
extension Composition {
    func makeCatalogs(
        _ registry: Registry, writer: any RegistryWriter, _ gossip: GossipService?, _ view: DNSView
    ) throws(UserError) -> CatalogsPart? {
        let maker = SourceMaker(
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

/// What sources are made of. Each kind is made by a function in its own file, which returns nil where no setting asks
/// for it.
struct SourceMaker {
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
                // Nodes with one store elsewhere know nothing of each other. Each says for itself what it sees, and
                // what one of them sees stays: with one name for all, who has the older list would undo what others
                // wrote.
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
