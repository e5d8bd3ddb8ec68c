import Basics
import DNSServer
import DNSWire
import Settings
import SignedResponses

/// A problem with a signed zone file that does not prevent serving it.
struct SignedFileProblem: Sendable, CustomStringConvertible {
    enum Kind: Hashable, Sendable {
        case expired, expiring, notYetValid, noDenialChain, hiddenRegistration, unusedKey, registryZone
    }

    let kind: Kind
    let error: UserError

    var description: String { error.line }
    /// Stays the same while the problem lasts, so that it is logged once.
    var identity: String { "\(kind) \(error.what)" }

    /// Signatures are reported as expiring in the last of this many equal parts of their validity period. That is three
    /// days for the default of `dnssec-signzone`.
    private static let validityParts: Int64 = 10

    private init(_ kind: Kind, _ file: String, why: String, remedy: String) {
        self.kind = kind
        error = UserError(what: file, why: why, remedy: remedy)
    }

    /// Returns the problems of a zone that is being served. `now` is in seconds since 1970.
    static func find(in zone: ZoneFile, file: String, view: DNSView, now: Int64) -> [SignedFileProblem] {
        let apex = zone.origin
        if zone.hasUnusedSignatures {
            let why = "\(apex) is a registry domain, so the signatures in the file are not served"
            return [Self(.registryZone, file, why: why, remedy: "use the unsigned file, and sign it with --dnssec-key")]
        }
        guard let presigned = zone.served.presigned else { return [] }
        var problems = find(in: presigned, of: apex, file: file, now: now)
        let remedy = "to sign online, use the unsigned file with --dnssec-key"
        if let name = view.hiddenName(in: zone.served) {
            let why = "\(apex) is pre-signed, so the registrations at or below \(name) are not served"
            problems.append(Self(.hiddenRegistration, file, why: why, remedy: remedy))
        }
        if view.hasSigningKey(for: apex) {
            let why = "\(apex) is pre-signed, so its --dnssec-key is not used"
            problems.append(Self(.unusedKey, file, why: why, remedy: "remove the key, or use the unsigned file"))
        }
        return problems
    }

    /// Returns the problems of the file itself.
    static func find(in zone: PresignedZone, of apex: OwnerName, file: String, now: Int64) -> [SignedFileProblem] {
        func time(_ seconds: Int64) -> String { CivilTime(unixMilliseconds: seconds * 1000).rfc3339 }
        let (start, end) = (zone.validity.lowerBound, zone.validity.upperBound)
        let remedy = "sign the zone again"
        var problems: [SignedFileProblem] = []
        if now > end {
            let why = "signatures of \(apex) expired at \(time(end)), so validating resolvers reject them"
            problems.append(Self(.expired, file, why: why, remedy: remedy))
        } else if now < start {
            let why = "signatures of \(apex) are not valid before \(time(start))"
            problems.append(Self(.notYetValid, file, why: why, remedy: "check the clocks of this host and the signer"))
        } else if end - now < (end - start) / validityParts {
            problems.append(Self(.expiring, file, why: "signatures of \(apex) expire at \(time(end))", remedy: remedy))
        }
        if !zone.hasDenialChain {
            let why = "\(apex) is signed but has no NSEC or NSEC3 records, so negative responses fail validation"
            problems.append(Self(.noDenialChain, file, why: why, remedy: remedy))
        }
        return problems
    }
}
