import HTTPClient
import JSON
import NIOCore
import NIOHTTP1
import RegistryStore

/// A client for the Docker Engine API that does not need the Docker CLI.
struct DockerClient: Sendable {
    private static let variable = "DOCKER_HOST"

    private let origin: HTTPOrigin

    /// Creates a client for the engine in `DOCKER_HOST`, or for the local socket if the variable is not set.
    init(environment: [String: String] = ProcessEnvironment.environment) throws(UserError) {
        let host = environment[Self.variable].flatMap { $0.isEmpty ? nil : $0 } ?? "unix:///var/run/docker.sock"
        let speaksTLS = environment["DOCKER_TLS_VERIFY"]?.isEmpty == false
        guard !speaksTLS, let origin = Self.origin(host), !origin.isSecure else {
            throw UserError(
                what: Self.variable,
                why:
                    "\(PlainText.quoted(host)) is not a Unix socket or a TCP address without TLS",
                remedy: "omit -content-id to use the Docker CLI")
        }
        self.origin = origin
    }

    /// Parses a `DOCKER_HOST` value such as `unix:///run/docker.sock` or `tcp://10.0.0.1:2375`, or returns nil.
    ///
    /// - Parameter isSecure: Whether `tcp` implies TLS.
    static func origin(_ host: String, isSecure: Bool = false) -> HTTPOrigin? {
        guard let mark = host.firstRange(of: "://") else { return nil }
        let rest = host[mark.upperBound...]
        switch host[..<mark.lowerBound] {
        case "unix": return rest.hasPrefix("/") ? HTTPOrigin(socket: String(rest)) : nil
        case "tcp", "http": return HTTPURL((isSecure ? "https://" : "http://") + rest)?.origin
        case "https": return HTTPURL(host)?.origin
        default: return nil
        }
    }

    /// The engine's description of an image, or nil if it does not have the image.
    func inspect(_ image: String) async throws(UserError) -> JSONValue? {
        // The Engine API expects the slashes in an image name unescaped.
        let path = image.split(separator: "/").map { PercentEncoding.part(String($0)) }.joined(separator: "/")
        let reply: HTTPReply
        do throws(HTTPRequestError) {
            reply = try await makeAgent().send(HTTPRequest(.GET, "/images/\(path)/json"))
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
        let tag = ImageRecord.repository(of: image) == image ? "&tag=latest" : ""
        var request = HTTPRequest(.POST, "/images/create?fromImage=\(PercentEncoding.part(image))\(tag)", body: [])
        request.waits = HTTPTimeouts(answer: Self.pullTimeout, silence: Self.pullTimeout)
        let status: UInt
        // The response is a stream of JSON progress lines. If the pull fails, the last line has the reason.
        var tail: [UInt8] = []
        do throws(HTTPRequestError) {
            let (head, stream) = try await makeAgent().open(request)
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
    private static let pullTailBytes = 16 << 10

    private func makeAgent() -> HTTPAgent { HTTPAgent(origin, settings: HTTPAgent.Settings(maxIdleConnections: 0)) }

    private func unreachable(_ failure: HTTPRequestError) -> UserError {
        UserError(
            .unreachable, what: "Docker engine \(origin)", why: failure.why,
            remedy: "start it, or select another with \(Self.variable)")
    }

    func refusal(_ why: String, _ image: String) -> UserError {
        UserError(
            .refused, what: "Docker engine \(origin)", why: why,
            remedy: "check the image name; for a private image, run 'docker login' and 'docker pull \(image)'")
    }
}
