import Basics
import HTTPServer
import JSON
import RegistryStore

/// A request with its query in Consul's terms.
struct ConsulRequest: Sendable {
    private let invocation: Invocation
    private let items: [(name: String, value: String)]
    /// Since when the client wants to hear of changes; nil when it wants an answer at once.
    let wait: Wait?
    /// How far nodes are, by name in lower case; nil where the client asks for no order.
    var distances: [String: Int64]?

    struct Wait: Sendable {
        let index: Int64
        let time: Duration
    }

    /// - Parameter datacenter: that of this server.
    init(_ invocation: Invocation, datacenter: String) throws(APIError) {
        self.invocation = invocation
        guard let items = URLText.queryItems(invocation.call.query ?? "") else {
            throw APIError(.badRequest, "Malformed query", detail: URLText.fault)
        }
        self.items = items
        wait = try Self.wait(items)
        if items.contains(where: { $0.name == "stale" }), items.contains(where: { $0.name == "consistent" }) {
            throw APIError(.badRequest, "Cannot specify ?stale with ?consistent, conflicting semantics.", detail: "")
        }
        try Self.check(datacenter: value("dc"), is: datacenter)
    }

    var namespace: Namespace { invocation.namespace }
    var body: [UInt8] { invocation.call.body }
    /// Whether the client is on this machine.
    var isFromHere: Bool {
        PeerText.isFromHere(invocation.call.origin.peer) { invocation.call.headers[FieldName($0)] }
    }
    /// What the path names.
    var name: String { invocation.parameters[0] }

    /// What is asked: the same whoever asks, and whatever the client has seen already.
    var question: [[UInt8]] {
        let others: Set = ["index", "wait", "token", "dc", "stale", "consistent", "cached", "near"]
        let items = items.filter { !others.contains($0.name) }
        return [Array(namespace.text.utf8), Array(invocation.call.path.utf8)]
            + items.flatMap { [Array($0.name.utf8), Array($0.value.utf8)] }
    }

    static func check(datacenter: String?, is own: String) throws(APIError) {
        guard let datacenter, !datacenter.isEmpty, datacenter.lowercased() != own.lowercased() else { return }
        throw APIError(.internalServerError, "No path to datacenter", detail: "the only datacenter is \"\(own)\"")
    }

    // MARK: Query

    func has(_ name: String) -> Bool { items.contains { $0.name == name } }

    /// The first value of a name, which may be empty.
    func value(_ name: String) -> String? { items.first { $0.name == name }?.value }

    func values(_ name: String) -> [String] { items.filter { $0.name == name }.map(\.value) }

    /// The predicate of `?filter=`; without one, it accepts every value.
    func filter() throws(APIError) -> (JSONValue) -> Bool {
        guard let text = value("filter"), !text.isEmpty else { return { _ in true } }
        return try FilterReader.read(text).matches
    }

    /// A truth as Go reads it; without a value it is one.
    func truth(_ name: String) throws(APIError) -> Bool? {
        guard let text = value(name) else { return nil }
        switch text {
        case "", "1", "t", "T", "TRUE", "true", "True": return true
        case "0", "f", "F", "FALSE", "false", "False": return false
        default: throw APIError(.badRequest, "Invalid value for ?\(name)", detail: "\"\(text)\" is not true or false")
        }
    }

    func number(_ name: String) throws(APIError) -> UInt64? {
        guard let text = value(name), !text.isEmpty else { return nil }
        guard let number = UInt64(text) else {
            throw APIError(.badRequest, "Invalid \(name) value", detail: "\"\(text)\" is not a non-negative integer")
        }
        return number
    }

    private static let waitDefault: Duration = .seconds(300)
    private static let waitMax: Duration = .seconds(600)

    private static func wait(_ items: [(name: String, value: String)]) throws(APIError) -> Wait? {
        func value(_ name: String) -> String? {
            items.first { $0.name == name }.flatMap { $0.value.isEmpty ? nil : $0.value }
        }
        var time = waitDefault
        if let text = value("wait") {
            guard let duration = DurationText.parse(text) else {
                throw APIError(
                    .badRequest, "Invalid wait time", detail: "\"\(text)\" is not a valid duration, such as 10s")
            }
            if duration > .zero { time = min(duration, waitMax) }
        }
        guard let text = value("index") else { return nil }
        guard let index = UInt64(text) else {
            throw APIError(.badRequest, "Invalid index", detail: "\"\(text)\" is not a non-negative integer")
        }
        return index == 0 ? nil : Wait(index: Int64(clamping: index), time: time)
    }
}
