import HTTPClient
import RegdnsTestKit
import Testing

@testable import regdns

@Suite("RackHD registry emulation")
struct RegistryProgramTests {
    @Test(
        "Flags are parsed as in the original",
        arguments: [
            ([], nil, "dc1"), (["-address", "10.0.0.1:8501"], "http://10.0.0.1:8501", "dc1"),
            (["--address=consul", "-datacenter", "dc2"], "http://consul:8500", "dc2"),
        ] as [([String], String?, String)])
    func flags(_ line: [String], _ address: String?, _ datacenter: String) throws {
        let wish = try RegistryProgram.read(line)
        #expect(wish.address.map { "\($0)" } == address)
        #expect(wish.datacenter == datacenter)
    }

    @Test(
        "Invalid command lines are rejected",
        arguments: [
            (["x"], "regdns: command line: 'x' is not a flag of registry"),
            (["-address", "a b"], "regdns: -address: 'a b' is not a valid Consul address"),
            (["-address", "http://a"], "regdns: -address: 'http://a' is not a valid Consul address"),
            (["-address", ""], "regdns: -address: "), (["-x"], "regdns: command line: '-x' is not a flag of registry"),
        ])
    func errors(_ line: [String], _ expected: String) {
        let error = #expect(throws: UserError.self) { try RegistryProgram.read(line) }
        #expect(error?.description.hasPrefix(expected) == true, "\(error?.description ?? "")")
    }

    @Test("registry.json is searched for in the same directories as in the original")
    func folders() {
        let variables = ["HOME": "/home/u", "GOPATH": ""]
        #expect(
            RegistryProgram.folders(beside: "./registry", variables) == ["/etc/infranm.d", ".", "/home/u"])
        #expect(
            RegistryProgram.folders(beside: "/registry", ["GOPATH": "/go"]) == ["/etc/infranm.d", "/", "/go/bin"])
        #expect(RegistryProgram.folders(beside: "registry", [:]) == ["/etc/infranm.d", "."])
    }
}

@Suite("SSDP settings")
struct SSDPSettingsTests {
    private func read(_ flags: [String: [String]]) throws(UserError) -> SSDPConfiguration? {
        try SSDPConfiguration(SettingValues(.server, flags: flags, environment: [:]))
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
        let values = try SettingValues(.server, flags: ["catalog-ssdp-search": ["1m"]], environment: [:])
        #expect(SSDPConfiguration.warnings(values).count == 1)
    }
}
