import APISupport
import Basics
import HTTPServer

/// The redirects of Go's HTTP router, on which Consul clients rely when they join a prefix and a key carelessly.
enum ConsulPath {
    /// Stops a request whose path is not clean. `ConsulDialect` turns it into the redirect.
    static let notClean = APIError(.movedPermanently, "Moved Permanently", detail: "")

    private static let slash = UInt8(ascii: "/")
    private static let dot = UInt8(ascii: ".")

    /// Returns the target without empty, `.` and `..` segments in its decoded path; nil if it has none.
    static func cleanedTarget(of call: HTTPCall) -> String? {
        guard mayBeUnclean(call.path), let path = URLText.decodePathSegment(call.path).map({ Array($0.utf8) }) else {
            return nil
        }
        var segments: [ArraySlice<UInt8>] = []
        for segment in path.split(separator: slash) where segment != [dot] {
            if segment == [dot, dot] { _ = segments.popLast() } else { segments.append(segment) }
        }
        var clean = [slash] + Array(segments.joined(separator: [slash]))
        if path.last == slash, !segments.isEmpty { clean.append(slash) }
        guard clean != path else { return nil }
        let encoded = PercentText.encode(clean) { PercentText.isUnreserved($0) || "/$&+,:;=@".utf8.contains($0) }
        return target(String(decoding: encoded, as: UTF8.self), queryOf: call)
    }

    private static func mayBeUnclean(_ path: Substring) -> Bool {
        var last: UInt8 = 0
        for byte in path.utf8 {
            if byte == UInt8(ascii: "%") || last == slash && (byte == slash || byte == dot) { return true }
            last = byte
        }
        return path.utf8.first != slash
    }

    private static func target(_ path: String, queryOf call: HTTPCall) -> String {
        guard let query = call.query, !query.isEmpty else { return path }
        return "\(path)?\(query)"
    }

    static func redirect(_ call: HTTPCall, to target: String) -> HTTPResponse {
        var response = HTTPResponse(status: .movedPermanently, headers: [.location: target])
        guard call.method == .get || call.method == .head else { return response }
        let entities: [Unicode.Scalar: String] = ["&": "&amp;", "<": "&lt;", ">": "&gt;", "\"": "&#34;", "'": "&#39;"]
        let link = target.unicodeScalars.map { entities[$0] ?? String($0) }.joined()
        response.headers[.contentType] = "text/html; charset=utf-8"
        response.body = .bytes(Array("<a href=\"\(link)\">Moved Permanently</a>.\n\n".utf8))
        return response
    }

    /// Adds the routes for `/v1` paths without an endpoint. Call it after all other Consul routes have been added.
    static func addFallback(to routes: inout RouteTable<Operation>, dialect: ConsulDialect) {
        // An endpoint that takes the rest of the path, such as `/v1/kv/`, is also found without its final slash.
        let patterns = routes.routes.map(\.pattern).filter { $0.hasPrefix("/v1/") && $0.hasSuffix("...}") }
        let subtrees = Set(patterns.map { $0.prefix { $0 != "{" }.dropLast() })
        let error = dialect.error(for: .noRoute)
        let fallback = Operation("ConsulNotFound", access: .open, dialect: dialect) { invocation in
            let call = invocation.call
            if let target = cleanedTarget(of: call) { return .now(.success(redirect(call, to: target))) }
            guard subtrees.contains(call.path) else {
                return .now(.failure(UnsupportedFeature.error(forPath: invocation.parameters[0]) ?? error))
            }
            return .now(.success(redirect(call, to: target("\(call.path)/", queryOf: call))))
        }
        routes.add(nil, "/v1/{path...}", fallback)
        // This is what an address with a final slash leads to.
        routes.add(nil, "//v1/{path...}", fallback)
    }
}
