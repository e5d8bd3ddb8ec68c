package import HTTPClient
package import NIOHTTP1
import Synchronization

/// Fails over between the servers of one cluster. They are tried in order, starting with the last one that responded.
package struct ServerLinks: Sendable {
    /// The timeout per server while others remain to be tried.
    static let failoverTimeout: Duration = .seconds(5)

    package private(set) var links: [ServerLink]
    private let report: @Sendable (RegdnsNotice) -> Void
    /// The index of the preferred server, shared between copies.
    private let first = PreferredServer()

    private final class PreferredServer: Sendable {
        let index = Mutex(0)
    }

    /// - Parameters:
    ///   - first: The server to try first.
    ///   - report: Called for each server that failed before another one responded.
    package init(_ first: ServerLink, others: [ServerLink], report: @escaping @Sendable (RegdnsNotice) -> Void) {
        links = [first] + others
        self.report = report
    }

    package var count: Int { links.count }

    /// The preferred server.
    package var current: ServerLink { links[first.index.withLock { $0 }] }

    /// Returns a copy that divides `time` between the servers, with at least two seconds each, so that all can be
    /// tried.
    func withTotalTimeout(_ time: Duration) -> ServerLinks {
        var servers = self
        let share = max(.seconds(2), time / count)
        for index in links.indices { servers.links[index].deadline = min(links[index].deadline, share) }
        return servers
    }

    /// Switches from a failed server to the next, unless another task already has.
    func failOver(from link: ServerLink) {
        first.index.withLock { if links[$0].address == link.address { $0 = ($0 + 1) % links.count } }
    }

    /// Sends a request to each server in order until one is available. A failed server may still have executed it, so
    /// it must be idempotent.
    ///
    /// - Returns: The response, whatever its status, and the server that sent it.
    package func send(
        _ method: HTTPMethod, _ path: String, json body: [UInt8]? = nil
    ) async throws(RegdnsError) -> (reply: HTTPReply, link: ServerLink) {
        let start = first.index.withLock { $0 }
        var failures: [RegdnsError] = []
        // The first 503 response, which is returned if no server does better.
        var refusal: (reply: HTTPReply, index: Int)?
        for index in Array(links.indices[start...]) + Array(links.indices[..<start]) {
            var link = links[index]
            let isLast = failures.count == links.count - 1
            if !isLast { link.deadline = min(link.deadline, Self.failoverTimeout) }
            do throws(RegdnsError) {
                let reply = try await link.send(method, path, json: body)
                // On a 503 the server is hung, stopping or cut off from its store, so try the next one.
                guard reply.status == 503 else {
                    prefer(index, after: failures)
                    return (reply, link)
                }
                refusal = refusal ?? (reply, index)
                failures.append(link.failure(.unreachable, "is unavailable (status 503)", status: 503))
            } catch {
                if error.code == .cancelled { throw error }
                failures.append(error)
            }
        }
        if let refusal {
            first.index.withLock { $0 = refusal.index }
            return (refusal.reply, links[refusal.index])
        }
        throw joined(failures)
    }

    private func prefer(_ index: Int, after failures: [RegdnsError]) {
        first.index.withLock { $0 = index }
        for failure in failures {
            report(RegdnsNotice(.failedOver, failure: failure, server: links[index].address.description))
        }
    }

    /// Combines the errors of all servers into one.
    private func joined(_ failures: [RegdnsError]) -> RegdnsError {
        if let only = failures.first, failures.count == 1 { return only }
        return RegdnsError(
            .unreachable, servers: failures.flatMap(\.servers),
            why: failures.map { "\($0.subject) \($0.why)" }.joined(separator: ", "))
    }
}
