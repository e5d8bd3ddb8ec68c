import JSON
import NIOCore
import NIOPosix
import Testing

@testable import ConsulAPI

@Suite("Health check probes", .timeLimit(.minutes(1)))
struct CheckProbeTests {
    @Test("A TCP check passes when the service closes the connection first")
    func serviceClosesFirst() async throws {
        let service = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { $0.close() }.bind(host: "127.0.0.1", port: 0).get()
        defer { service.close(promise: nil) }
        var check = Check(id: "c", name: "c", status: .critical, output: "")
        check.type = "tcp"
        check.definition = [
            ("TCP", .string("127.0.0.1:\(try #require(service.localAddress?.port))")), ("Interval", .string("10s")),
        ]
        let probe = try #require(ActiveCheck(check))
        // Which side closes first is a race, so the probe is repeated.
        for _ in 0..<200 {
            let outcome = await CheckProbe().run(probe)
            try #require(outcome.status == .passing, "\(outcome.output)")
        }
    }
}
