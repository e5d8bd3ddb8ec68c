import HTTPServer
import JSON

/// How long a registration asks to live without a heartbeat.
enum LeaseWish: Hashable, Sendable {
    /// The `ttl` field or a numeric `lease` field; 0 selects the default.
    case seconds(UInt32)
    /// `"lease":"never"`: it stays until it is deleted, whatever `ttl` says. Bounds of leases are for those that end.
    case never

    init(_ members: JSONMembers) throws(APIError) {
        let range = 0...Int64(UInt32.max)
        let ttl = try members.integer("ttl", in: range) ?? 0
        var seconds: Int64 = 0
        switch members.any("lease") {
        case nil, .string("")?: break
        case .string("never")?:
            self = .never
            return
        case .number?: seconds = try members.integer("lease", in: range) ?? 0
        case let other?: throw members.mismatch("lease", other, expected: "a whole number of seconds or \"never\"")
        }
        guard ttl == 0 || seconds == 0 || ttl == seconds else {
            throw RegistrationBody.failed.with(
                detail: "lease: \(seconds) conflicts with ttl \(ttl); both set the lease in seconds, so send only one")
        }
        self = .seconds(UInt32(max(ttl, seconds)))
    }
}

extension LeasePolicy {
    /// The lease that a registration gets; nil when it stays until it is deleted.
    func milliseconds(for wish: LeaseWish) -> Int64? {
        switch wish {
        case .seconds(let seconds): milliseconds(askedSeconds: seconds)
        case .never: nil
        }
    }
}
