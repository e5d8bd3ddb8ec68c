import ArgumentParser
import FeatureAPI
import Settings
import Testing

@testable import regdns

/// Tests the conflicts that a new entry in the list of features can cause.
struct FeatureListTests {
    /// A feature with a domain and no checks of its own.
    private struct NamesFeature: Feature {
        static let name = Setting("names-domain", "NAME", .text, help: "Serve names in this domain.")
        static let domainSetting: Setting<String>? = name

        init(_ values: SettingValues, plan: inout ServerPlan) {}
    }

    private enum NamesSection: SettingSection {
        static let title = "Names"
        static let settings = [NamesFeature.name.spec]
    }

    private func servedDomains(_ flags: [String: [String]]) throws(UserError) -> [String] {
        let values = try SettingValues(
            SettingTable(SettingTable.server.sections + [NamesSection.self]), flags: flags, environment: [:])
        let settings = try ServeSettings(values, hostName: "host", types: Features.all + [NamesFeature.self])
        return settings.plan.servedDomains.map { "\($0)" }
    }

    @Test("A feature's domain is served unless it is off")
    func separateDomain() throws {
        #expect(try servedDomains(["names-domain": ["names.test"]]) == ["skydns.local.", "names.test."])
        #expect(try servedDomains(["names-domain": ["off"]]) == ["skydns.local."])
    }

    @Test("A feature cannot take the domain of a namespace or another feature", arguments: ["domain", "consul-domain"])
    func sharedDomain(other: String) {
        let error = #expect(throws: UserError.self) {
            try servedDomains(["names-domain": ["X.test"], other: ["x.test"]])
        }
        #expect(error?.description.lowercased().contains("--names-domain: x.test. is already the domain") == true)
    }

    @Test("No two subcommands have the same name")
    func subcommandNames() {
        let names = RegdnsCommand.configuration.subcommands.map { $0._commandName }
        #expect(names.count > 20 && names.sorted() == Set(names).sorted())
    }
}
