import Cryptography
import DNSServer
import DNSWire

/// Builds NSEC3 records that match or cover exactly one name, known as white lies (RFC 7129 appendix B).
struct HashedDenial {
    let zone: OwnerName
    let ttl: UInt32

    /// SHA-1, no opt-out, no extra iterations and no salt (RFC 9276 §3.1). This is also the RDATA of NSEC3PARAM.
    static let parameters: [UInt8] = [1, 0, 0, 0, 0]
    /// The longest apex in wire format that leaves room for a hashed label (RFC 5155 §10.1).
    static let maxZoneBytes = 222

    /// The closest encloser proof, and the denial of the encloser's wildcard (RFC 5155 §7.2.2).
    ///
    /// - Parameter cachesEncloser: Makes the encloser's record span two hashes. Knot Resolver does not cache one that
    ///   spans a single hash. Without it, it ignores the denial of the wildcard, and answers for `name` with a cached
    ///   response to a `*` query (RFC 8198 §5.3).
    func records(denying name: OwnerName, closestEncloser: OwnerName, encloserTypes: [RRType], cachesEncloser: Bool)
        -> [Zone.RRset]
    {
        let nextCloser = name.droppingFirst(max(0, name.labelCount - closestEncloser.labelCount - 1))
        var covered = [nextCloser]
        if let wildcard = try? closestEncloser.prepending(label: "*".utf8), wildcard != nextCloser {
            covered.append(wildcard)
        }
        let encloser = Self.hash(closestEncloser)
        return records(encloser, next: Self.add(cachesEncloser ? 2 : 1, to: encloser), types: encloserTypes)
            + covered.map(Self.hash).flatMap { records(Self.add(-1, to: $0), next: Self.add(1, to: $0), types: []) }
    }

    /// The record that lists the types at an existing name (RFC 5155 §7.2.3, §7.2.7).
    func records(matching name: OwnerName, types: [RRType]) -> [Zone.RRset] {
        let hash = Self.hash(name)
        return records(hash, next: Self.add(1, to: hash), types: types)
    }

    /// Returns one record, or none if the apex is longer than `maxZoneBytes`.
    private func records(_ hash: [UInt8], next: [UInt8], types: [RRType]) -> [Zone.RRset] {
        guard let owner = try? zone.prepending(label: Base32Text.encode(hash[...]).utf8) else { return [] }
        let rdata = Self.parameters + [UInt8(next.count)] + next + TypeBitmap.encode(types)
        return [Zone.RRset(owner: owner, type: .nsec3, ttl: ttl, rdata: [rdata])]
    }

    private static func hash(_ name: OwnerName) -> [UInt8] { HashFunction.sha1.digest(name.wire) }

    /// Adds to a big-endian number, wrapping around at both ends.
    static func add(_ step: Int, to number: [UInt8]) -> [UInt8] {
        var (number, carry) = (number, step)
        for index in number.indices.reversed() where carry != 0 {
            let sum = Int(number[index]) + carry
            number[index] = UInt8(truncatingIfNeeded: sum)
            carry = sum >> 8
        }
        return number
    }
}
