import Discovery
import Settings
import Testing

@testable import SSDPSource

@Suite("SSDP settings")
struct SSDPSettingsTests {
    private func read(_ flags: [String: [String]]) throws(UserError) -> SSDPConfiguration? {
        try SSDPConfiguration(SettingValues(.sources, flags: flags, environment: [:]))
    }

    @Test("Interfaces are a list or 'all', and the source is off without one")
    func interfaces() throws {
        #expect(try read([:]) == nil)
        #expect(try read(["catalog-ssdp": ["off"]]) == nil)
        let two = try #require(try read(["catalog-ssdp": ["eth1", "eth0,eth1"]]))
        #expect(two.interfaces == ["eth1", "eth0"] && two.search == .seconds(600) && two.urns == nil)
        let all = try #require(try read(["catalog-ssdp": ["all"], "catalog-ssdp-search": ["0s"]]))
        #expect(all.interfaces == nil && all.search == nil)
        #expect(try read(["catalog-ssdp": ["eth0"], "catalog-ssdp-search": ["1s"]])?.search == .seconds(10))
    }

    @Test("Invalid interface names are rejected", arguments: ["a/b", "much-too-long-name", "all,eth0"])
    func errors(_ name: String) {
        let error = #expect(throws: UserError.self) { try read(["catalog-ssdp": [name]]) }
        #expect(error?.description.hasPrefix("regdns: --catalog-ssdp: ") == true)
    }

    @Test("A setting without effect causes a warning")
    func warnings() throws {
        let values = try SettingValues(.sources, flags: ["catalog-ssdp-search": ["1m"]], environment: [:])
        #expect(try DiscoveryConfiguration(values).warnings.count == 1)
    }
}
