import Basics
import NIOCore
import RegdnsTestKit
import Synchronization
import Testing

@testable import RESP

/// Tests connections to scripted servers. RedisStoreTests uses real ones.
@Suite struct ClientTests {
    private static let master = "%1\r\n+role\r\n+master\r\n"

    private func configuration(_ servers: ScriptedServer...) -> RESPConfiguration {
        var configuration = RESPConfiguration(topology: .servers(servers.map(\.server)))
        configuration.pauses.first = 1
        return configuration
    }

    private func open(
        _ server: ScriptedServer, adjust: (inout RESPConfiguration) -> Void = { _ in }
    ) async throws -> RESPConnection {
        var configuration = configuration(server)
        adjust(&configuration)
        let serial = Atomic<UInt64>(0)
        return try await RESPConnection.open(server.server, configuration) {
            serial.wrappingAdd(1, ordering: .relaxed).newValue
        }
    }

    @Test func repliesReachTheirCallers() async throws {
        let server = try await ScriptedServer { $0[0] == "HELLO" ? Self.master : "+\($0[1])\r\n" }
        let connection = try await open(server)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in 0..<500 {
                group.addTask {
                    let answers = try await connection.send([
                        RESPCommand("ECHO \(number)"), RESPCommand("ECHO x\(number)"),
                    ])
                    #expect(answers.values.map(\.string) == ["\(number)", "x\(number)"])
                }
            }
            try await group.waitForAll()
        }
        await connection.close()
        await #expect(throws: RESPError.self) { try await connection.call(RESPCommand("ECHO 1")) }
    }

    @Test(arguments: [
        (RESPConfiguration.Credentials(user: "u", password: "p w"), ["HELLO 3 AUTH u p w", "AUTH u p w", "SELECT 4"]),
        (.init(password: "p"), ["HELLO 3 AUTH default p", "AUTH p", "SELECT 4"]),
        (nil, ["HELLO 3", "SELECT 4"]),
    ])
    func anOldServerFallsBackToRESP2(credentials: RESPConfiguration.Credentials?, wanted: [String]) async throws {
        let commands = Mutex<[String]>([])
        let server = try await ScriptedServer { command in
            commands.withLock { $0.append(command.joined(separator: " ")) }
            return command[0] == "HELLO" ? "-ERR unknown command `HELLO`\r\n" : "+OK\r\n"
        }
        let connection = try await open(server) {
            $0.credentials = credentials
            $0.database = 4
        }
        #expect(commands.withLock { $0 } == wanted)
        await connection.close()
    }

    @Test(arguments: [
        ("-WRONGPASS invalid username-password pair\r\n", "WRONGPASS"),
        ("-NOAUTH HELLO must be called\r\n", "requires a password"),
        ("%1\r\n+role\r\n+replica\r\n", "the server is a replica"),
        ("%2\r\n+role\r\n+master\r\n+mode\r\n+cluster\r\n", "Redis Cluster"),
        ("HTTP/1.1 400 Bad Request\r\n", "invalid RESP"),
    ])
    func anUnusableServerIsReportedWithTheReason(greeting: String, reason: String) async throws {
        let server = try await ScriptedServer { _ in greeting }
        await #expect {
            _ = try await open(server)
        } throws: {
            "\($0)".contains(reason) && "\($0)".contains(server.server.description)
        }
    }

    @Test func aSilentServerTimesOut() async throws {
        let server = try await ScriptedServer { $0[0] == "HELLO" ? Self.master : nil }
        let connection = try await open(server) { $0.responseTimeout = .milliseconds(500) }
        await #expect {
            try await connection.call(RESPCommand("GET k"))
        } throws: {
            if case .lost(let reason) = $0 as? RESPError { reason.contains("no response within") } else { false }
        }
        await connection.closed()
    }

    @Test func moreThanTheBoundIsRefused() async throws {
        let server = try await ScriptedServer { $0[0] == "HELLO" ? Self.master : "+OK\r\n" }
        let connection = try await open(server) { $0.maxPendingCommands = 3 }
        await #expect {
            _ = try await connection.send(Array(repeating: RESPCommand("PING"), count: 4))
        } throws: {
            if case .unavailable = $0 as? RESPError { true } else { false }
        }
        #expect(try await connection.send(Array(repeating: RESPCommand("PING"), count: 3)).values.count == 3)
        await connection.close()
    }

    /// The client moves to the next server after a `READONLY` error.
    @Test func aReplicaIsLeft() async throws {
        let replica = try await ScriptedServer {
            $0[0] == "HELLO" ? Self.master : "-READONLY You can't write against a read only replica.\r\n"
        }
        let master = try await ScriptedServer { $0[0] == "HELLO" ? Self.master : "+OK\r\n" }
        let client = RESPClient(configuration(replica, master))
        let found = AsyncStream.makeStream(of: String.self)
        let task = Task {
            await client.run { _, _ in
            } use: { (connection) throws(RESPError) in
                _ = try await connection.call(RESPCommand("SET k v"))
                found.continuation.yield(connection.server.description)
                await connection.closed()
            }
        }
        #expect(await found.stream.first { _ in true } == master.server.description)
        task.cancel()
        try await client.connection().close()
        await task.value
    }

    @Test func backoffGrowsAndResets() {
        var random = SeededRandom(seed: 1)
        var pauses = RetryBackoff()
        let growing = (0..<200).map { _ in pauses.next(afterUse: 0, random: &random) }
        #expect(growing[0] <= pauses.first)
        #expect(
            growing.allSatisfy { (0...pauses.longest).contains($0) } && growing.contains { $0 > pauses.longest / 2 })
        #expect(pauses.next(afterUse: pauses.resetThreshold, random: &random) <= pauses.first)
    }
}
