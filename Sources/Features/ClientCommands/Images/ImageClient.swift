import Basics
import HTTPClient
import JSON
import NIOCore
import NIOHTTP1
import Settings

/// A client for the image endpoints of the Docker Engine API.
struct ImageClient: Sendable {
    private static let hostVariable: String = "DOCKER_HOST"

    private let origin: HTTPOrigin
    private let agent: HTTPAgent

    /// Connects to the engine in `DOCKER_HOST`, or to the local socket if the variable is not set.
    init(environment: [String: String] = ProcessEnvironment.environment) throws(UserError) {
        let host = environment[Self.hostVariable].flatMap { $0.isEmpty ? nil : $0 } ?? "unix:///var/run/docker.sock"
        let usesTLS = environment["DOCKER_TLS_VERIFY"]?.isEmpty == false
        guard !usesTLS, let origin = HTTPOrigin.dockerHost(host), !origin.isSecure else {
            throw UserError(
                what: Self.hostVariable,
                why: "\(PlainText.quoted(host)) is not a Unix socket or a TCP address without TLS",
                remedy: "omit -content-id to use the Docker CLI")
        }
        self.origin = origin
        agent = HTTPAgent(origin, settings: HTTPAgent.Settings(maxIdleConnections: 0))
    }

    /// Returns `name` without its tag and digest. A colon before the last slash separates a port, not a tag.
    static func repository(of name: String) -> String {
        let plain = name.prefix { $0 != "@" }
        let start = plain.lastIndex(of: "/") ?? plain.startIndex
        return String(plain[start...].lastIndex(of: ":").map { plain[..<$0] } ?? plain)
    }

    /// The engine's description of an image, or nil if it does not have the image.
    func inspect(_ image: String) async throws(UserError) -> JSONValue? {
        // The Engine API expects the slashes in an image name unescaped.
        let path = image.split(separator: "/").map { PercentEncoding.part(String($0)) }.joined(separator: "/")
        let reply: HTTPReply
        do throws(HTTPRequestError) {
            reply = try await agent.send(HTTPRequest(.GET, "/images/\(path)/json"))
        } catch {
            throw unreachable(error)
        }
        if reply.status == 404 { return nil }
        let json = try? JSONValue.parse(reply.body)
        guard reply.status == 200, let json else {
            throw refusal(json?.member("message")?.stringValue ?? "responded with status \(reply.status)", image)
        }
        return json
    }

    /// Pulls an image without registry credentials.
    func pull(_ image: String) async throws(UserError) {
        // Without a tag or digest, the engine would pull every tag of the repository.
        let tag = Self.repository(of: image) == image ? "&tag=latest" : ""
        var request = HTTPRequest(.POST, "/images/create?fromImage=\(PercentEncoding.part(image))\(tag)", body: [])
        request.timeouts = HTTPTimeouts(head: Self.pullTimeout, read: Self.pullTimeout)
        let status: UInt
        // The response is a stream of JSON progress lines. If the pull fails, the last line has the reason.
        var tail: [UInt8] = []
        do throws(HTTPRequestError) {
            let (head, stream) = try await agent.open(request)
            status = head.status.code
            var body = stream
            while let chunk = try await body.next() {
                tail = Array((tail + chunk.readableBytesView).suffix(Self.pullTailBytes))
            }
        } catch {
            throw unreachable(error)
        }
        let lastLine = tail.split(whereSeparator: { $0 == 0x0a || $0 == 0x0d }).last ?? []
        let last = try? JSONValue.parse(Array(lastLine))
        if let reason = last?.member("error")?.stringValue
            ?? last?.member("errorDetail")?.member("message")?.stringValue
        {
            throw refusal(reason, image)
        }
        guard status == 200 else {
            throw refusal(last?.member("message")?.stringValue ?? "responded with status \(status)", image)
        }
    }

    /// How long a pull may make no progress.
    private static let pullTimeout: Duration = .seconds(300)
    /// How much of the end of a pull's progress stream is retained to find its last line.
    private static let pullTailBytes = 16 << 10

    private func unreachable(_ failure: HTTPRequestError) -> UserError {
        UserError(
            .unreachable, what: "Docker engine \(origin)", why: failure.why,
            remedy: "start it, or select another with \(Self.hostVariable)")
    }

    /// Returns the error for an image that the engine cannot provide.
    func refusal(_ why: String, _ image: String) -> UserError {
        UserError(
            .refused, what: "Docker engine \(origin)", why: why,
            remedy: "check the image name; for a private image, run 'docker login' and 'docker pull \(image)'")
    }
}
