import Discovery
import HTTPClient
import Settings
import Testing

@testable import DockerSource
@testable import regdns

@Suite("Registrator emulation")
struct RegistratorProgramTests {
    private static let socket = ["DOCKER_HOST": "unix:///d"]

    private func read(_ line: String, _ environment: [String: String] = socket) throws(UserError) -> RegistratorProgram
    {
        try .read(line.split(separator: " ").map(String.init), environment: environment, table: .server)
    }

    @Test("Registrator's flags map to the server's settings")
    func flags() throws {
        let plain = try read("consul:")
        #expect("\(plain.docker.origin) \(plain.address.origin)" == "unix:///d http://127.0.0.1:8500")
        #expect(plain.docker.containers.hostName == ProcessEnvironment.hostName)
        #expect(plain.rules.lease == nil && plain.rules.resync == nil && plain.rules.leftovers == nil)
        #expect(plain.attempts == nil && plain.interval == .seconds(2) && !plain.docker.retainsFailed)

        let full = try read(
            "-ip 10.0.0.1 -internal -explicit=true --useIpFromLabel l -tags a,{{.Name}} -ttl 30 -ttl-refresh 10 "
                + "-resync 5 -cleanup -deregister on-success -retry-attempts 3 -retry-interval 100 etcd://h/p",
            ["DOCKER_HOST": "tcp://d:2375", "REGDNS_CATALOG_DOCKER_HOSTNAME": "box"])
        let rules = full.docker.containers
        #expect("\(full.docker.origin) \(full.address.origin)" == "http://d:2375 http://h:4001")
        #expect(rules.address == "10.0.0.1" && rules.isInternal && rules.isExplicit && rules.addressLabel == "l")
        #expect(rules.hostName == "box" && full.docker.retainsFailed && full.docker.failedRetention == 30_000)
        #expect(full.rules.lease == 30 && full.rules.renewal == .seconds(10) && full.rules.resync == .seconds(5))
        #expect(full.rules.leftovers != nil && full.attempts == 3 && full.interval == .milliseconds(100))
    }

    @Test(
        "Errors name Registrator's flags instead of regdns settings",
        arguments: [
            ("", "regdns: registrator: the registry URL is missing; use 'registrator [FLAGS] REGISTRY'"),
            ("consul: x", "regdns: registrator: expected 1 argument after the flags, got 2"),
            ("zookeeper://h/p", "regdns: 'zookeeper://h/p': has an unsupported URL scheme"),
            ("-foo consul:", "regdns: command line: '-foo' is not a flag of registrator"),
            ("-ip here consul:", "regdns: -ip: 'here' is not an IP address"),
            ("-tags {{.Name consul:", "regdns: -tags: the template has an unclosed {{"),
            ("-deregister never consul:", "regdns: -deregister: 'never' is not a valid choice"),
            ("-ttl 30 consul:", "regdns: -ttl 30 and -ttl-refresh 0: registrations would expire"),
            ("-ttl 30 -ttl-refresh 30 consul:", "regdns: -ttl 30 and -ttl-refresh 30: registrations would expire"),
            ("-resync -1 consul:", "regdns: -resync: '-1' is not an integer of at least 0"),
            ("-retry-interval 0 consul:", "regdns: -retry-interval: '0' is not an integer of at least 1"),
        ])
    func errors(_ line: String, _ expected: String) {
        let error = #expect(throws: UserError.self) { try read(line) }
        #expect(error?.description.hasPrefix(expected) == true, "\(error?.description ?? "")")
    }

    @Test("CONTAINER_HOST selects a Podman engine, and errors name that variable")
    func podman() throws {
        #expect(try read("consul:", ["CONTAINER_HOST": "unix:/p"]).docker.origin.socketPath == "/p")
        let error = #expect(throws: UserError.self) { try read("consul:", ["CONTAINER_HOST": "ssh://p"]) }
        #expect(error?.description.hasPrefix("regdns: CONTAINER_HOST: 'ssh://p' is not a valid") == true)
    }

    @Test("An invalid engine address is reported under DOCKER_HOST")
    func engine() {
        let error = #expect(throws: UserError.self) { try read("consul:", ["DOCKER_HOST": "d"]) }
        #expect(error?.description.hasPrefix("regdns: DOCKER_HOST: 'd' is not a valid Docker engine address") == true)
    }
}
