import Foundation
import RegdnsTestKit
import Settings
import Testing

@testable import DockerSource
@testable import regdns

@Suite("regdns ready")
struct ReadyTests {
    @Test(
        "A container's server is found from the command line of PID 1",
        arguments: [
            (["/usr/bin/regdns", "serve"], .at(url: "http://127.0.0.1:8080")),
            (["regdns", "serve", "--http", "0.0.0.0:9000"], .at(url: "http://127.0.0.1:9000")),
            (["regdns", "serve", "--http=[::]:9000"], .at(url: "http://[::1]:9000")),
            (["regdns", "serve", "--http", "10.0.0.1:1,127.0.0.1:2"], .at(url: "http://127.0.0.1:2")),
            (["/sbin/docker-init", "--", "/usr/bin/regdns", "serve"], .at(url: "http://127.0.0.1:8080")),
            (
                ["regdns", "serve", "--http", "10.0.0.1:1", "--tls-cert", "/c", "--tls-key", "/k"],
                .at(url: "https://10.0.0.1:1")
            ),
            (["regdns", "consul://10.0.0.1:8500"], ContainerServer.none),
            (["registrator", "consul:"], ContainerServer.none),
            (["regdns", "add", "web", "10.0.0.1:80", "--keep"], ContainerServer.none), (["/sbin/init"], nil), ([], nil),
        ] as [([String], ContainerServer?)])
    func found(_ line: [String], _ server: ContainerServer?) throws {
        #expect(try ContainerServer.read(line) == server)
    }

    @Test("A server without a fixed HTTP port is an error")
    func withoutPort() {
        for http in ["off", "127.0.0.1:0"] {
            let error = #expect(throws: UserError.self) {
                try ContainerServer.read(["regdns", "serve", "--http", http])
            }
            #expect(error?.description.hasPrefix("regdns: --http: has no fixed port") == true)
        }
    }

    @Test("The command exits with 0 when the server is ready, and validates --wait")
    func ready() async throws {
        let invalidWait = try await RegdnsProcess(["ready", "--server", "127.0.0.1:9", "--wait", "x"]).end()
        #expect(invalidWait.status == 2 && invalidWait.errors.hasPrefix("regdns: --wait: 'x' is not a valid duration"))
        let server = try await RunningServer()
        let result = try await RegdnsProcess.run(["ready", "--server", server.http, "--wait", "10s"])
        #expect(result.status == 0 && result.output.contains(#""ready":true"#), "\(result)")
    }

    @Test("A permission error on the Docker socket says which user or group has access")
    func socket() {
        let group = EngineSocket.refusal("/tmp/docker.sock", owner: 0, group: 998, mode: 0o660, user: 65_532)
        #expect(
            group.description.hasPrefix(
                "regdns: /tmp/docker.sock: permission denied for user 65532, because it is restricted to group 998; "
                    + "in a container, add '--group-add 998'"))
        let owner = EngineSocket.refusal("/tmp/docker.sock", owner: 5, group: 998, mode: 0o600, user: 65_532)
        #expect(owner.description.contains("to user 5; in a container, start it with 'docker run --user 5'"))
        #expect(EngineSocket("/nonexistent").refusal == nil)
    }
}
