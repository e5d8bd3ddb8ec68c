import HTTPClient
import RegdnsTestKit
import Settings
import Testing

@testable import SSDPSource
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
