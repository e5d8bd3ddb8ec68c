import Basics
import HTTPServer
import JSON
import RegistryStore

/// The lease that a registration requests.
package enum LeaseSpec: Hashable, Sendable {
    /// The `ttl` field or else the `lease` field; 0 selects the default.
    case seconds(UInt32)
    /// `"lease":"never"`: the instance stays until it is deleted. `ttl` and the lease limits do not apply.
    case never

    init(_ fields: JSONMembers) throws(APIError) {
        let range = 0...Int64(UInt32.max)
        let ttl = try fields.integer("ttl", in: range) ?? 0
        switch fields.any("lease") {
        case .string("never")?: self = .never
        case .number? where ttl == 0: self = .seconds(UInt32(try fields.integer("lease", in: range) ?? 0))
        case .string(let text)? where ttl == 0 && !text.isEmpty:
            guard let duration = DurationText.parse(text)?.components, duration.attoseconds == 0,
                let seconds = UInt32(exactly: duration.seconds)
            else {
                throw fields.mismatch(
                    "lease", .string(text), expected: "whole seconds, such as 30 or \"30s\", or \"never\"")
            }
            self = .seconds(seconds)
        // `ttl` takes precedence. Amalgam8 has no `lease` field, so its clients may use the name for anything.
        default: self = .seconds(UInt32(ttl))
        }
    }

    /// Returns a warning if the fields that this was parsed from request two different leases.
    func conflictWarning(_ fields: JSONMembers) throws(APIError) -> String? {
        guard let lease = fields.any("lease"), let ttl = try fields.integer("ttl", in: 0...Int64.max), ttl > 0 else {
            return nil
        }
        let remedy: String = "ttl is also the lease in seconds, so use ttl_answer for the DNS TTL"
        if self == .never { return "ttl: ignored, because lease is \"never\"; \(remedy)" }
        let seconds: Int64? =
            lease.int64Value ?? lease.stringValue.flatMap { DurationText.parse($0) }?.components.seconds
        return [nil, 0, ttl].contains(seconds) ? nil : "lease: ignored, because ttl is \(ttl); \(remedy)"
    }
}

extension LeasePolicy {
    /// Returns the lease to grant, or nil for a permanent instance.
    package func milliseconds(for body: RegistrationBody) -> Int64? {
        switch body.lease {
        case .seconds(let seconds): milliseconds(requestedSeconds: seconds, checks: body.checks)
        case .never: nil
        }
    }
}
