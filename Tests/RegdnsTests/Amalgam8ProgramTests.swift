import HTTPClient
import JSON
import NIOHTTP1
import RegistryStore
import Testing

@testable import CommandSupport
@testable import Settings
@testable import regdns

@Suite("a8registry emulation")
struct Amalgam8ProgramTests {
    @Test(
        "Flags map to A8_ variables",
        arguments: [
            ([], .serve([:])),
            (["--api_port", "80"], .serve(["A8_API_PORT": "80"])),
            (["-api_port=80", "--replication"], .serve(["A8_API_PORT": "80", "A8_REPLICATION": "true"])),
            (["--replication=false", "--store", "redis"], .serve(["A8_REPLICATION": "false", "A8_STORE": "redis"])),
            (["--auth_mode", "trusted", "--auth_mode=jwt"], .serve(["A8_AUTH_MODE": "trusted,jwt"])),
            (["--jwt_secret=a=b"], .serve(["A8_JWT_SECRET": "a=b"])),
            (["--store", "redis", "-h"], .help),
            (["--version"], .version),
        ] as [([String], Amalgam8Program.ParsedArguments)])
    func reading(_ arguments: [String], _ wish: Amalgam8Program.ParsedArguments) throws {
        #expect(try Amalgam8Program.read(arguments) == wish)
    }

    @Test(
        "An invalid argument is rejected with an error that names it",
        arguments: [["serve"], ["--apiport", "80"], ["--api_port"]])
    func refusals(_ arguments: [String]) throws {
        let error = #expect(throws: UserError.self) { try Amalgam8Program.read(arguments) }
        #expect(error?.description.contains(arguments.first ?? "?") == true)
    }

    @Test("Every flag has a variable that the server knows")
    func variables() throws {
        let known = Set(
            SettingTable.server.all.flatMap { $0.variables.map(\.name) } + UnsupportedVariable.all.map(\.name))
        let names = Amalgam8Program.help.matches(of: #/--([a-z0-9]+(?:_[a-z0-9]+)*)  /#).map {
            "A8_" + $0.1.uppercased()
        }
        #expect(names.count > 20 && Set(names).isSubset(of: known), "\(Set(names).subtracting(known))")
    }

    @Test("The server listens on all addresses, and a flag overrides its variable")
    func serving() async throws {
        let own = ["REGDNS_DNS": "127.0.0.1:0", "REGDNS_ETCD": "off", "REGDNS_FORWARD": "off", "A8_DEFAULT_TTL": "20s"]
        let process = try await RegdnsProcess(
            ["a8registry", "--api_port", "0", "--min_ttl", "1s", "-default_ttl=7s"], environment: own)
        let fields = RunningServer.fields(try await process.line(beginning: "regdns ready "))
        let http = try #require(fields["http"])
        #expect(http.hasPrefix("0.0.0.0:"))
        let reply = try await ServerClient(server: try ServerURL("127.0.0.1:" + http.dropFirst(8)), token: nil).send(
            .POST, "/api/v1/instances",
            json: Array(#"{"service_name":"web","endpoint":{"type":"tcp","value":"10.0.0.1:80"}}"#.utf8))
        #expect(try JSONValue.parse(reply.body).member("ttl")?.int64Value == 7)
    }
}
