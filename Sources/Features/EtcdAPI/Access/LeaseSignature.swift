import APISupport
import Basics

/// Marks a generated lease ID with the scope that it was granted to, which outlasts a restart and reaches other nodes.
///
/// Below the node tag, such an ID has 11 constant bits that tell it from the IDs of earlier releases, 16 bits of the
/// scope's hash, and 28 random bits.
enum LeaseSignature {
    private static let randomBits: Int64 = 28
    private static let hashBits: Int64 = 16
    private static let constant: Int64 = 0x5A3

    /// Returns a random lease number.
    ///
    /// - Parameter scope: Nil for a credential without one.
    static func makeNumber(for scope: TokenScope?, nodeTag: Int64) -> Int64 {
        nodeTag << LeaseService.idBits | (constant << hashBits | hash(of: scope)) << randomBits
            | .random(in: 0..<1 << randomBits)
    }

    /// Whether a lease number was generated for another scope. Nil stands for the credentials without one.
    static func isForeign(_ number: Int64, to scope: TokenScope?, nodeTag: Int64) -> Bool {
        let signature: Int64 = (number & (1 << LeaseService.idBits - 1)) >> randomBits
        // Without gossip, the store's own IDs have bits where the node tag would be.
        guard nodeTag != 0 || number >> LeaseService.idBits == 0, signature >> hashBits == constant else {
            return false
        }
        return signature & (1 << hashBits - 1) != hash(of: scope)
    }

    /// 0 only without a scope.
    private static func hash(of scope: TokenScope?) -> Int64 {
        scope.map { Int64($0.fingerprint % (1 << hashBits - 1)) + 1 } ?? 0
    }
}

extension TokenScope {
    /// A hash of the services and key prefixes. Lease IDs contain parts of it, so it must never change.
    var fingerprint: UInt64 { FNV1a((services + [""] + keyPrefixes).joined(separator: "\0").utf8).value }
}
