import Settings
import Testing

@testable import CommandSupport
@testable import regdns

@Suite("Programs that regdns replaces")
struct ReplacedProgramTests {
    @Test(
        "A program is selected by a link name, a subcommand or its arguments",
        arguments: [
            (["/usr/bin/registry-cli", "list"], .registryCLI, ["list"]),
            (["registry-service"], .registryService, []),
            (["./registry", "-address", "x"], .registry, ["-address", "x"]),
            (["regdns", "a8registry", "--store", "redis"], .a8registry, ["--store", "redis"]),
            (["/opt/registry-cli/regdns", "list"], nil, []), (["regdns", "serve", "registry-cli"], nil, []),
            (["regdns"], nil, []),
            // Container images pass only the arguments.
            (["regdns", "consul://10.0.0.5:8500"], .registrator, ["consul://10.0.0.5:8500"]),
            (["regdns", "consul:"], .registrator, ["consul:"]),
            (["regdns", "zookeeper://h/p"], .registrator, ["zookeeper://h/p"]),
            (["regdns", "-ttl=30", "-cleanup", "etcd:///s"], .registrator, ["-ttl=30", "-cleanup", "etcd:///s"]),
            (["regdns", "--api_port", "9000"], .a8registry, ["--api_port", "9000"]),
            (["regdns", "-store=redis", "-store_address", "r"], .a8registry, ["-store=redis", "-store_address", "r"]),
            (["regdns", "help", "registrator"], .registrator, ["--help"]),
            (["regdns", "help", "registrator", "consul:"], .registrator, ["--help"]),
            (["regdns", "help", "registry-cli", "add"], .registryCLI, ["add", "--help"]),
            (["regdns", "help", "list"], nil, []),
            (["regdns", "--store", "redis"], nil, []), (["regdns", "--help"], nil, []),
            (["regdns", "lookup", "consul:"], nil, []), (["regdns", "--server", "http://h"], nil, []),
        ] as [([String], ReplacedProgram?, [String])])
    func names(_ line: [String], _ program: ReplacedProgram?, _ arguments: [String]) {
        let called = ReplacedProgram.called(by: line)
        #expect(called?.program == program)
        #expect(Array(called?.arguments ?? []) == arguments)
    }

    private static let flags = [
        GoFlags.Flag(name: "a", summary: "", isList: true), GoFlags.Flag(name: "on", summary: "", isSwitch: true),
    ]

    @Test(
        "Flags are parsed like Go's flag package",
        arguments: [
            (["-a", "1", "--a=2", "-a=", "x"], ["a": ["1", "2", ""]], ["x"]),
            (["x", "-a", "1"], [:], ["x", "-a", "1"]),
            (["-on", "x"], ["on": ["true"]], ["x"]), (["-on=false", "--", "-a"], ["on": ["false"]], ["-a"]),
            (["-a", "-on"], ["a": ["-on"]], []), (["-", "-on"], [:], ["-", "-on"]), ([], [:], []),
        ] as [([String], [String: [String]], [String])])
    func flags(_ arguments: [String], _ given: [String: [String]], _ rest: [String]) throws {
        let line = try GoFlags(arguments, of: "program", flags: Self.flags)
        #expect(line.given == given && line.rest == rest && !line.isHelpRequested)
        #expect(try GoFlags(["-on", "-h", "-what"], of: "program", flags: Self.flags).isHelpRequested)
        #expect(throws: UserError.self) { try GoFlags(["-what"], of: "program", flags: Self.flags) }
    }
}
