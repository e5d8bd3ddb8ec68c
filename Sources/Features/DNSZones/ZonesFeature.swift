package import DNSServer
import DNSWire
package import FeatureAPI
package import Settings
import SignedResponses

/// Serves zone files.
package struct ZonesFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.dns: ZoneSettings.all]

    private let locations: ZoneLocations

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        locations = try ZoneLocations(values)
        plan.zoneFileApexes = { (try? ZoneLocations($0)).map { Set($0.apexes()) } ?? [] }
    }

    package func checkFiles(_ values: SettingValues, plan: ServerPlan) throws(UserError) -> [String] {
        try ZoneFiles.check(locations).map(\.line)
    }

    package func connect(_ server: Server, dns: DNSPart) throws(UserError) {
        dns.view.serveSignatures()
        server.add(try ZoneFiles(locations, context: server.context, view: dns.view))
    }
}
