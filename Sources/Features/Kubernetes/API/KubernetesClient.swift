import Basics
import Discovery
import HTTPClient
import JSON
import NIOCore
import NIOHTTP1
import RegistryStore
import Settings

/// A client for the list and watch requests of a Kubernetes API server.
struct KubernetesClient: Sendable {
    /// An error status from the API server.
    struct StatusError: Error {
        let status: Int
        /// The server's error message, which may be empty.
        let message: String
        /// The delay in milliseconds that the server requested with `Retry-After`.
        let retryAfter: Int64

        /// Whether the server is only overloaded, so that a watch can resume from the same resource version.
        var isBusy: Bool { status == 429 || status == 503 }
    }

    /// The reason why a watch ended.
    enum WatchEnd {
        /// The watch timed out or the connection was lost. It can resume from the last resource version.
        case closed
        /// The resource version is too old (410 Gone), so the objects must be listed again.
        case expired
    }

    let access: KubernetesAccess
    private let server: KubernetesAccess.Server
    private let agent: HTTPAgent

    /// The number of objects requested per page.
    private static let pageSize = 500
    /// A safety limit on the size of a list, above that of any real cluster.
    private static let maxObjects = 500_000
    private static let maxErrorBodyBytes = 1 << 20
    /// The longest `Retry-After` delay that is honoured, in seconds.
    private static let maxRetryAfterSeconds: Int64 = 600

    /// Loads the current server address and TLS configuration from `access`.
    init(_ access: KubernetesAccess) throws(SourceError) {
        self.access = access
        do throws(UserError) {
            server = try access.server()
        } catch {
            throw SourceError(error.summary)
        }
        agent = HTTPAgent(server.origin, tls: server.tls, serverName: server.serverName)
    }

    // MARK: Requests

    /// Returns the supported EndpointSlice API versions, newest first. The result is empty if the API is missing or
    /// access is denied.
    func sliceVersions() async throws -> [String] {
        do {
            let text = try await get(KubernetesResource.slicesGroup, accepting: Self.json) { body in
                try await Self.text(&body)
            }
            let versions = KubernetesResponse.versions(ofGroup: text)
            return ["v1", "v1beta1"].filter(versions.contains)
        } catch let statusError as StatusError where [403, 404].contains(statusError.status) {
            return []
        }
    }

    /// Whether the server responds to a discovery request in time.
    func isReachable(within timeout: Duration) async -> Bool {
        guard let request = try? makeRequest(KubernetesResource.slicesGroup, accepting: Self.json) else { return false }
        return await agent.responds(to: request, within: timeout)
    }

    /// Returns whether the credentials are allowed to list `resource`.
    func mayList(_ resource: KubernetesResource) async throws -> Bool {
        do {
            _ = try await get("\(resource.path)?limit=1", accepting: Self.json) { body in try await Self.text(&body) }
            return true
        } catch let statusError as StatusError where statusError.status == 403 {
            return false
        }
    }

    /// Lists all objects, page by page.
    ///
    /// - Parameter onPage: Called after each page.
    /// - Returns: The objects and the resource version to watch from, which is empty if the server sent none.
    func list<Object: Sendable>(
        _ resource: KubernetesResource, decode: @escaping KubernetesDecoder<Object>, onPage: () -> Void
    ) async throws -> (objects: [Object], version: String) {
        var list = KubernetesListParser(decode: decode)
        var (version, next) = ("", "")
        repeat {
            let continuation = next.isEmpty ? "" : "&continue=\(PercentEncoding.part(next))"
            let accepting = resource.isMetadataOnly ? Self.metadata("PartialObjectMetadataList") : Self.json
            try await get("\(resource.path)?limit=\(Self.pageSize)\(continuation)", accepting: accepting) { body in
                while let chunk = try await body.next() { try list.feed(Array(chunk.readableBytesView)) }
            }
            let (pageVersion, nextToken) = try list.endPage(requiringItems: !resource.isOptional)
            onPage()
            // All pages belong to the resource version of the first one.
            if version.isEmpty { version = pageVersion }
            guard list.objects.count <= Self.maxObjects, nextToken.isEmpty || nextToken != next else {
                throw SourceError("\(server.origin) returned too many \(resource.plural) or repeated a page")
            }
            next = nextToken
        } while !next.isEmpty
        return (list.objects, version)
    }

    /// Watches for changes after resource version `version`.
    ///
    /// - Parameters:
    ///   - seconds: The timeout after which the server ends the watch.
    ///   - begin: Called once the server has accepted the watch.
    ///   - take: Called with each change and its resource version. A bookmark has only the version.
    func watch<Object>(
        _ resource: KubernetesResource, after version: String, seconds: Int, decode: KubernetesDecoder<Object>,
        begin: () -> Void, take: (KubernetesUpdate<Object>?, _ version: String) -> Void
    ) async throws -> WatchEnd {
        var target = "\(resource.path)?watch=1&allowWatchBookmarks=true&timeoutSeconds=\(seconds)"
        if !version.isEmpty { target += "&resourceVersion=\(PercentEncoding.part(version))" }
        let accepting = resource.isMetadataOnly ? Self.metadata("PartialObjectMetadata") : Self.json
        do {
            return try await get(target, accepting: accepting, idleTimeout: .seconds(seconds + 30)) { body in
                begin()
                do {
                    try await body.forEachLine(max: KubernetesListParser<Object>.maxObjectBytes) { line in
                        switch try KubernetesWatchEvent(parsing: line, decode: decode) {
                        case .changed(let object, let version): take(.changed(object), version)
                        case .deleted(let object, let version): take(.deleted(object), version)
                        case .bookmark(let version): take(nil, version)
                        case .expired: throw StatusError(status: 410, message: "", retryAfter: 0)
                        case .failure(let code, let message):
                            throw StatusError(status: code, message: message, retryAfter: 0)
                        }
                    }
                } catch let failure as HTTPRequestError {
                    switch failure.kind {
                    // The next watch resumes from here. If it cannot start, that error is reported instead.
                    case .connection, .time: break
                    case .request, .reply, .cancelled: throw failure
                    }
                }
                return .closed
            }
        } catch let statusError as StatusError where statusError.status == 410 {
            return .expired
        }
    }

    // MARK: HTTP

    private static let json = "application/json"

    /// Returns an `Accept` value that requests only metadata. Servers that do not support it send full objects.
    private static func metadata(_ kind: String) -> String { "\(json);as=\(kind);g=meta.k8s.io;v=v1,\(json)" }

    private func makeRequest(_ target: String, accepting: String) throws(SourceError) -> HTTPRequest {
        var request = HTTPRequest(.GET, server.prefix + target, headers: ["Accept": accepting])
        do throws(UserError) {
            request.credentials = try access.credentials()
        } catch {
            throw SourceError(error.summary)
        }
        return request
    }

    /// Sends a GET request and streams the body to `take`. Throws `StatusError` for any status other than 200.
    /// `idleTimeout` is the longest time to wait for more data.
    private func get<Result>(
        _ target: String, accepting: String, idleTimeout: Duration = .seconds(60),
        _ take: (inout HTTPBody) async throws -> Result
    ) async throws -> Result {
        var request = try makeRequest(target, accepting: accepting)
        request.timeouts.read = idleTimeout
        do {
            return try await agent.stream(request) { head, body in
                guard head.status == .ok else {
                    let retryAfter = head.headers.first(name: "Retry-After").flatMap { Int64($0) } ?? 0
                    throw StatusError(
                        status: Int(head.status.code), message: KubernetesResponse.message(try await Self.text(&body)),
                        retryAfter: min(max(0, retryAfter), Self.maxRetryAfterSeconds) * 1000)
                }
                return try await take(&body)
            }
        } catch let failure as HTTPRequestError {
            throw SourceError("\(failure.server) \(failure.why)")
        } catch let error as JSONError {
            throw SourceError("\(server.origin) sent an invalid Kubernetes API response (\(error))")
        }
    }

    private static func text(_ body: inout HTTPBody) async throws -> [UInt8] {
        var text: [UInt8] = []
        while let chunk = try await body.next(), text.count <= maxErrorBodyBytes { text += chunk.readableBytesView }
        return text
    }

    /// Converts a request's error into a source error, with a hint on how to fix it.
    func sourceError(_ error: any Error, _ resource: KubernetesResource?) -> SourceError {
        guard let statusError = error as? StatusError else {
            return error as? SourceError ?? SourceError("request to \(access.description) failed: \(error)")
        }
        let what =
            resource.map { "\($0.plural)\($0.namespace.map { " in namespace \($0)" } ?? "")" } ?? "its API versions"
        let detail =
            statusError.message.isEmpty ? "" : ": " + PlainText.oneLine(String(statusError.message.prefix(300)))
        let start = "\(server.origin) failed to list \(what) (status \(statusError.status))\(detail)"
        switch statusError.status {
        case 401: return SourceError("\(start); the credentials were rejected, so check that they are valid")
        case 403:
            let hint = resource?.namespace == nil ? ", or set --catalog-kubernetes-namespace" : ""
            return SourceError("\(start); bind a role that allows list and watch\(hint)")
        default: return SourceError(start, pause: statusError.retryAfter)
        }
    }
}
