import Basics
package import HTTPClient
package import Logging
package import NIOHTTP1
package import Settings
import Synchronization

/// The equivalent servers of an external registry. One is used until it fails, and then the next.
package final class RegistryServers: Sendable {
    package struct Server: Sendable {
        fileprivate let agent: HTTPAgent
        fileprivate let prefix: String
        fileprivate let credentials: HTTPHeaders

        /// - Parameters:
        ///   - target: The percent-encoded path and query.
        ///   - wait: The extra time that the server may take to respond to a blocking query.
        package func get(
            _ target: String, _ headers: HTTPHeaders = [:], wait: Duration = .zero
        ) async throws(SourceError) -> HTTPReply {
            var request = makeRequest(target, headers)
            request.timeouts.head = .seconds(30) + wait
            do throws(HTTPRequestError) {
                return try await agent.send(request)
            } catch {
                throw SourceError("\(error.server) \(error.why)")
            }
        }

        fileprivate func makeRequest(_ target: String, _ headers: HTTPHeaders = [:]) -> HTTPRequest {
            var request = HTTPRequest(.GET, prefix + target, headers: headers)
            request.headers.add(name: "User-Agent", value: "regdns/\(BuildInfo.version)")
            request.credentials = credentials
            return request
        }

        /// Returns the error for a failed list request. `what` names the objects, such as "services".
        package func listError(_ reply: HTTPReply, _ what: String) -> SourceError {
            let remedy = [401, 403].contains(reply.status) ? "; use credentials with read access" : ""
            return sourceError("failed to list \(what) (status \(reply.status))\(remedy)")
        }

        /// Returns an error whose text is the server's address followed by `reason`.
        package func sourceError(_ reason: String) -> SourceError { SourceError("\(agent.origin) \(reason)") }
    }

    private static let maxResponseBytes = 256 << 20

    private let servers: [Server]
    private let logger: Logger
    /// The index of the current server, which advances on each failure.
    private let currentIndex = Atomic<Int>(0)

    /// - Parameters:
    ///   - headers: Sent with every request, in addition to the credentials in `addresses`.
    ///   - maxConcurrentRequests: The maximum number of pooled connections per server.
    package init(
        _ addresses: RegistryAddresses, headers: HTTPHeaders = [:], maxConcurrentRequests: Int,
        logger: Logger
    ) {
        self.logger = logger
        servers = addresses.servers.map { server in
            var settings = HTTPAgent.Settings(
                maxIdleConnections: maxConcurrentRequests, maxRedirects: 3, maxBodyBytes: Self.maxResponseBytes)
            // Pooling connections between polls saves handshakes.
            settings.idleTimeout = .seconds(60)
            var credentials = HTTPHeaders(server.authorization.map { [("Authorization", $0)] } ?? [])
            credentials.add(contentsOf: headers)
            let origin = HTTPOrigin(host: server.host, port: server.port, isSecure: server.isSecure)
            return Server(
                agent: HTTPAgent(origin, tls: addresses.tls?.side, settings: settings), prefix: server.prefix,
                credentials: credentials)
        }
    }

    /// Calls `body` with the current server. If it throws, tries each of the other servers once.
    package func follow(_ body: (Server) async throws(SourceError) -> Void) async throws(SourceError) {
        var reasons: [String] = []
        for remaining in (0..<servers.count).reversed() {
            let number = currentIndex.load(ordering: .relaxed)
            do throws(SourceError) {
                return try await body(servers[number % servers.count])
            } catch {
                // Cancellation does not mean that the server failed.
                guard !Task.isCancelled else { throw error }
                currentIndex.store((number + 1) % servers.count, ordering: .relaxed)
                if remaining > 0 { logger.warning("\(error.reason); trying the next server") }
                reasons.append(error.reason)
            }
        }
        throw SourceError(reasons.joined(separator: "; "))
    }

    /// Whether the server that is being followed responds to a GET request in time.
    package func responds(to target: String, within timeout: Duration) async -> Bool {
        let server = servers[currentIndex.load(ordering: .relaxed) % servers.count]
        return await server.agent.responds(to: server.makeRequest(target), within: timeout)
    }

    /// Sleeps between requests. Throws if the task is cancelled.
    package static func pause(_ time: Duration) async throws(SourceError) {
        do {
            try await Task.sleep(for: time)
        } catch {
            throw SourceError("the source was stopped")
        }
    }
}
