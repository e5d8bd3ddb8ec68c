import Basics
import Cryptography
import JSON

/// The record of an invitation on the node that issued it. It does not contain the secret.
struct Invitation: Sendable, Hashable {
    /// A node that has used an invitation.
    struct Guest: Sendable, Hashable {
        let name: String
        /// An IP address.
        let address: String
    }

    static let maxUses: Int = 10_000
    static let maxLifetimeSeconds: Int64 = 365 * 86_400
    /// Beyond this, the earliest guest is forgotten.
    static let maxGuests: Int = 100

    /// See `digest(of:issuer:)`.
    let digest: [UInt8]
    /// In Unix seconds.
    let expiry: Int64
    var usesLeft: Int
    var guests: [Guest] = []

    /// Names the invitation in lists and in the log.
    var id: String { HexText.lower(digest.prefix(4)) }

    /// The node's name is part of the digest, so that another node cannot redeem it from a copied data directory.
    static func digest(of secret: [UInt8], issuer: String) -> [UInt8] {
        HashFunction.sha256.digest(secret + issuer.utf8)
    }

    /// The fields that the API shows.
    var fields: [(String, JSONValue)] {
        let guests: [JSONValue] = guests.map { ["node": .string($0.name), "address": .string($0.address)] }
        return [
            ("id", .string(id)), ("expires", .string(CivilTime(unixMilliseconds: expiry * 1_000).rfc3339)),
            ("uses_left", .integer(usesLeft)), ("admitted", .array(guests)),
        ]
    }

    var stored: JSONValue { .object(fields + [("sha256", .string(HexText.lower(digest)))]) }
}

extension Invitation {
    /// Reads the form of `stored`.
    init?(stored json: JSONValue) {
        guard let digest = HexText.decode(Array(json.text("sha256").utf8)), digest.count == 32,
            let expiry = CivilTime.unixMilliseconds(rfc3339: json.text("expires")),
            let uses = json.member("uses_left")?.int64Value, (0...Int64(Self.maxUses)).contains(uses)
        else { return nil }
        let guests: [Guest] = json.elements("admitted").map {
            Guest(name: $0.text("node"), address: $0.text("address"))
        }
        self.init(digest: digest, expiry: expiry / 1_000, usesLeft: Int(uses), guests: guests)
    }
}
