import Basics
import HTTPServer
import JSON

/// Parses the body of `session/create`. Consul responds 400 to a body that it cannot decode and 500 to invalid values.
extension Session {
    private static let defaultLockDelay: Int64 = 15_000_000_000
    private static let decodeFailure = APIError(.badRequest, "Request decode failed", detail: "")

    static func invalid(_ message: String) -> APIError { APIError(.internalServerError, message, detail: "") }

    /// - Parameters:
    ///   - body: May be empty, which creates a session that lasts as long as this node.
    ///   - node: This node's name.
    init(_ body: [UInt8], node: String) throws(APIError) {
        let members = try JSONMembers(
            parsing: body.isEmpty ? Array("{}".utf8) : body, failure: Self.decodeFailure, ignoresUnderscores: true)
        self.init(id: UUIDText.random(), node: try members.string("Node") ?? node)
        name = try members.string("Name") ?? ""
        terms.lockDelay = try Self.lockDelay(members)
        try readChecks(members)
        let behavior = try members.string("Behavior") ?? ""
        try readTTL(members)
        guard !self.node.isEmpty else { throw Self.invalid("Must provide Node") }
        guard let behavior = behavior.isEmpty ? .release : Behavior(rawValue: behavior) else {
            throw Self.invalid("Invalid Behavior setting '\(behavior)'")
        }
        terms.behavior = behavior
    }

    private static func lockDelay(_ members: JSONMembers) throws(APIError) -> Int64 {
        guard let value = members.any("LockDelay") else { return defaultLockDelay }
        var nanoseconds: Int64?
        if case .number(let text) = value {
            nanoseconds = Double(text).flatMap { Int64(exactly: $0.rounded(.towardZero)) }
        }
        if let text = value.stringValue { nanoseconds = Self.nanoseconds(text) }
        guard let nanoseconds, nanoseconds >= 0 else {
            throw members.mismatch("LockDelay", value, expected: "a duration like \"15s\"")
        }
        // Consul takes a small number as seconds.
        return nanoseconds < 1_000 ? nanoseconds * 1_000_000_000 : nanoseconds
    }

    private static func nanoseconds(_ text: String) -> Int64? {
        let isNegative = text.hasPrefix("-")
        guard
            let parts = DurationText.parse(String(text.dropFirst(isNegative || text.hasPrefix("+") ? 1 : 0)))?
                .components
        else { return nil }
        return (isNegative ? -1 : 1) * (parts.seconds * 1_000_000_000 + parts.attoseconds / 1_000_000_000)
    }

    /// `serfHealth` is the default. An empty `Checks` removes it, and `NodeChecks` replaces it.
    private mutating func readChecks(_ members: JSONMembers) throws(APIError) {
        let (given, byDefault) = (try members.strings("Checks") ?? [], [Check.agentFailure.id])
        nodeChecks = try members.strings("NodeChecks")
        if nodeChecks == nil, members.raw("NodeChecks") == nil {
            nodeChecks = given.isEmpty && members.raw("Checks") != nil ? [] : byDefault
        }
        let isRedundant = given == byDefault && nodeChecks == byDefault
        checks = given.isEmpty || isRedundant ? nil : given
        if let services = try members.objects("ServiceChecks") {
            serviceChecks = []
            for service in services { serviceChecks?.append(try service.string("ID") ?? "") }
        }
        try Check.checkCount(checkIDs.count)
    }

    private mutating func readTTL(_ members: JSONMembers) throws(APIError) {
        if let value = members.any("TTL"), value.stringValue == nil {
            // Consul accepts only text. Earlier versions of regdns also accepted nanoseconds.
            ttl = value.int64Value.map { $0 / 1_000_000 }
            guard value.int64Value == 0 || ttl.map(Self.validTTLs.contains) == true else {
                throw members.mismatch("TTL", value, expected: "a duration like \"30s\"")
            }
            if ttl == 0 { ttl = nil }
            return
        }
        guard let text = try members.string("TTL"), !text.isEmpty else { return }
        guard let nanoseconds = Self.nanoseconds(text) else {
            let reason = Double(text) == nil ? "invalid duration" : "missing unit in duration"
            throw Self.invalid("Session TTL '\(text)' invalid: time: \(reason) \(text)")
        }
        ttlText = text
        guard nanoseconds != 0 else { return }
        guard Self.validTTLs.contains(nanoseconds / 1_000_000) else {
            throw Self.invalid("Invalid Session TTL '\(nanoseconds)', must be between [10s=24h0m0s]")
        }
        ttl = nanoseconds / 1_000_000
    }

    /// Validates an imported session.
    func checkTTL() throws(APIError) {
        guard let ttl, !Self.validTTLs.contains(ttl) else { return }
        throw APIError(.badRequest, "Invalid Session TTL", detail: "TTL: must be between 10s and 24h")
    }

    /// Returns Consul's error text if an ID is not a UUID.
    static func problem(withID id: String) -> String? {
        let prefix = "failed session lookup: index error: "
        guard id.utf8.count == 36 else { return prefix + "UUID must be 36 characters" }
        let digits = id.filter { $0 != "-" }
        guard digits.count != 32 || !digits.allSatisfy(\.isHexDigit) else { return nil }
        return prefix + "Invalid UUID: expected 32 hexadecimal digits"
    }
}
