package import HTTPClient
package import NIOHTTP1
import Synchronization

/// The servers that a client may ask, each of which serves the same registry. They are tried in turn, and the one that
/// has answered is asked first from then on.
package struct ServerLinks: Sendable {
    /// How long a server may take while there are others to ask.
    static let patience: Duration = .seconds(5)

    package private(set) var links: [ServerLink]
    private let report: @Sendable (RegdnsNotice) -> Void
    /// Which one is asked first. Copies share it.
    private let first = Place()

    private final class Place: Sendable {
        let index = Mutex(0)
    }

    /// - Parameters:
    ///   - first: the one to be asked first.
    ///   - report: hears of servers that fail while another one answers.
    package init(_ first: ServerLink, others: [ServerLink], report: @escaping @Sendable (RegdnsNotice) -> Void) {
        links = [first] + others
        self.report = report
    }

    package var count: Int { links.count }

    /// The one that is asked first.
    package var current: ServerLink { links[first.index.withLock { $0 }] }

    /// The same servers for who has to be done within a time, also when only the last one answers.
    func answering(within time: Duration) -> ServerLinks {
        var servers = self
        let share = max(.seconds(2), time / count)
        for index in links.indices { servers.links[index].deadline = min(links[index].deadline, share) }
        return servers
    }

    /// Gives up one that fails for the next, unless somebody has done so.
    func moveOn(from link: ServerLink) {
        first.index.withLock { if links[$0].address == link.address { $0 = ($0 + 1) % links.count } }
    }

    /// Sends a request to the first server that is able to answer it. What an earlier one may have done of it is done
    /// again, so only requests that may be repeated are for here.
    ///
    /// - Returns: the reply, whatever its status is, and whose it is.
    package func send(
        _ method: HTTPMethod, _ path: String, json body: [UInt8]? = nil
    ) async throws(RegdnsError) -> (reply: HTTPReply, link: ServerLink) {
        let start = first.index.withLock { $0 }
        var failures: [RegdnsError] = []
        var refusal: (reply: HTTPReply, index: Int)?
        for index in Array(links.indices[start...]) + Array(links.indices[..<start]) {
            var link = links[index]
            let isLast = failures.count == links.count - 1
            if !isLast { link.deadline = min(link.deadline, Self.patience) }
            do throws(RegdnsError) {
                let reply = try await link.send(method, path, json: body)
                // 503 is a server that hangs, stops, or has lost its store: another one may be better off.
                guard reply.status == 503 else {
                    settle(index, after: failures)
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

    private func settle(_ index: Int, after failures: [RegdnsError]) {
        first.index.withLock { $0 = index }
        for failure in failures {
            report(RegdnsNotice(.movedOn, failure: failure, server: links[index].address.description))
        }
    }

    /// Why no server answers, as one failure.
    private func joined(_ failures: [RegdnsError]) -> RegdnsError {
        if let only = failures.first, failures.count == 1 { return only }
        return RegdnsError(
            .unreachable, servers: failures.flatMap(\.servers),
            why: failures.map { "\($0.subject) \($0.why)" }.joined(separator: ", "))
    }
}
