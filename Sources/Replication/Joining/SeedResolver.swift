import DNSClient
import DNSWire
import NIOCore

/// Resolves seed names by querying DNS servers directly.
struct SeedResolver: Sendable {
    /// No server returned a usable response.
    struct NoAnswer: Error, CustomStringConvertible {
        let name: String
        let reason: String
        var description: String { "DNS lookup of \(name) failed: \(reason)" }
    }

    /// The maximum number of passes over the server list.
    static let rounds = 2

    let servers: [SocketAddress]

    /// Returns the SRV targets by ascending priority, then descending weight.
    func services(_ name: String) async throws -> [(host: String, port: UInt16)] {
        guard !servers.isEmpty else { return [] }
        var found: [SRVData] = []
        for record in try await query(name, .srv) { found.append(try SRVData(rdata: record.rdata)) }
        let sorted = found.sorted { ($0.priority, $1.weight) < ($1.priority, $0.weight) }
        // The target "." means that the service is not available (RFC 2782).
        return sorted.filter { !$0.target.isRoot }.map { ("\($0.target)", $0.port) }
    }

    func addresses(_ host: String) async throws -> [[UInt8]] {
        guard !servers.isEmpty else { return [] }
        var found: [[UInt8]] = []
        for type in [RRType.a, .aaaa] { found += try await query(host, type).map(\.rdata) }
        return found
    }

    private func query(_ text: String, _ type: RRType) async throws -> [ResourceRecord] {
        let question = Question(name: try DomainName(text), type: type)
        var reason = "no name servers are configured"
        for _ in 0..<Self.rounds {
            for server in servers {
                do {
                    let answer = try await exchange(question, with: NameServer(server))
                    switch answer.rcode {
                    case .noError, .nxDomain: return answer.answers.filter { $0.type == type }
                    default: reason = "\(server) returned \(answer.rcode)"
                    }
                } catch {
                    reason = "\(server): \(error)"
                }
            }
        }
        throw NoAnswer(name: text, reason: reason)
    }

    private func exchange(
        _ question: Question, with server: NameServer
    ) async throws(NameServer.Failure) -> Message {
        var server = server
        server.attempts = 1
        let answer = try await server.query(question, over: .udp).message
        guard answer.flags.contains(.truncated) else { return answer }
        do {
            return try await server.query(question, over: .tcp).message
        } catch {
            // Use the truncated response: a few seeds are enough to find the rest of the cluster.
            return answer
        }
    }
}
