import Foundation
import HTTPClient
import JSON
import NIOHTTP1
import RegdnsTestKit
import RegistryStore
import Testing

@testable import CommandSupport
@testable import regdns

/// The error thrown when a condition is not met before its timeout.
struct ConditionTimeoutError: Error, CustomStringConvertible {
    let description: String
}

/// Polls `look` until it returns a value, for state in other processes that sends no notification.
func eventually<Value>(
    _ what: String, within timeLimit: Duration = .seconds(30), _ look: () async throws -> Value?
) async throws -> Value {
    let deadline = ContinuousClock.now + timeLimit
    repeat {
        if let value = try await look() { return value }
        try await Task.sleep(for: .milliseconds(100))
    } while ContinuousClock.now < deadline
    throw ConditionTimeoutError(description: "\(what): not within \(timeLimit)")
}

/// One node of a cluster of real processes.
struct ClusterNode: Sendable {
    let name: String
    let server: RunningServer

    var gossip: String { server.addresses["gossip"] ?? "" }

    /// Starts a node that joins `others`. The fast gossip profile detects failures within seconds.
    init(
        _ name: String, join others: [ClusterNode] = [], _ flags: [String] = [], environment: [String: String] = [:],
        profile: String = "fast"
    ) async throws {
        self.name = name
        let seeds = others.isEmpty ? [] : ["--join", others.map(\.gossip).joined(separator: ",")]
        server = try await RunningServer(
            ["--node", name, "--gossip", "127.0.0.1:0", "--gossip-profile", profile] + seeds + flags,
            environment: environment)
    }

    /// Starts nodes n1, n2, …, each joining the first.
    static func cluster(
        _ count: Int, _ flags: [String] = [], environment: [String: String] = [:]
    ) async throws -> [ClusterNode] {
        var nodes: [ClusterNode] = []
        for number in 1...count {
            nodes.append(
                try await ClusterNode("n\(number)", join: Array(nodes.prefix(1)), flags, environment: environment))
        }
        for node in nodes { try await node.waitForMembers(nodes.map { ($0.name, "alive") }) }
        return nodes
    }

    // MARK: Requests

    func sendRequest(_ method: HTTPMethod, _ path: String, _ body: String? = nil) async throws -> HTTPReply {
        let client = ServerClient(server: try ServerURL(server.http), token: nil)
        return try await client.send(method, "/api/v1/cluster/" + path, json: body.map { Array($0.utf8) })
    }

    func json(_ method: HTTPMethod, _ path: String, _ body: String? = nil) async throws -> JSONValue {
        try JSONValue.parse(try await sendRequest(method, path, body).body)
    }

    func members() async throws -> [JSONValue] {
        try await json(.GET, "members").member("members")?.arrayValue ?? []
    }

    /// Waits until exactly these members are known, in these states.
    func waitForMembers(_ expected: [(name: String, state: String)], within timeLimit: Duration = .seconds(30))
        async throws
    {
        let wanted = expected.map { "\($0.name) \($0.state)" }.sorted()
        var last: [String] = []
        do {
            _ = try await eventually("\(name) sees \(wanted)", within: timeLimit) { () -> Bool? in
                last = try await members().map { member in
                    "\(member.member("name")?.stringValue ?? "") \(member.member("state")?.stringValue ?? "")"
                }.sorted()
                return last == wanted ? true : nil
            }
        } catch let error as ConditionTimeoutError {
            throw ConditionTimeoutError(description: "\(error); it saw \(last)")
        }
    }

    /// Retries a POST until it succeeds, because members learn each other's keys by gossip.
    func postUntilAccepted(_ path: String, _ body: String) async throws {
        _ = try await eventually("\(name): \(path)") { () -> Bool? in
            try await sendRequest(.POST, path, body).status == 200 ? true : nil
        }
    }

    func metrics() async throws -> String {
        let reply = try await ServerClient(server: try ServerURL(server.http), token: nil).send(.GET, "/metrics")
        return String(decoding: reply.body, as: UTF8.self)
    }

    func status() async throws -> String { try await server.run("status", "--output", "table").output }
}
