import Basics
import Catalogs

extension SourceFactory {
    /// How long, in milliseconds, a device stays in the cluster after the last node that receives its announcements
    /// stops.
    private static let ssdpLease: Int64 = 300_000

    func ssdp() throws(UserError) -> CatalogsPart.Source? {
        guard let ssdp = settings.ssdp else { return nil }
        var rules = CatalogRules(source: SSDPDevice.source, node: settings.node, lease: Self.ssdpLease)
        // Retry quickly: checking for the interface is cheap, and an operator is waiting for it.
        rules.pauses.longest = 2_000
        // Each relist starts with a search.
        if let search = ssdp.search { rules.relist = search.wholeMilliseconds }
        let list = try SSDPURNList(file: ssdp.urns, registry: registry)
        let source = SSDPCatalog(ssdp, list, clock: clock)
        return CatalogsPart.Source(
            follower: follow(source, rules), place: ssdp.interfaces?.joined(separator: ", ") ?? "all interfaces",
            metrics: { source.metrics() },
            addRoutes: { SSDPAPI(list: list, registry: registry, writer: writer).addRoutes(to: &$0) })
    }
}
