import DNSServer
import DNSWire

/// What the server knows about a zone file that was signed offline, for example with `dnssec-signzone`.
///
/// Such a zone is served exactly as its file has it, because validators would reject any other record.
package struct PresignedZone: Sendable {
    /// The validity period of the signature that expires first, in seconds since 1970.
    package let validity: ClosedRange<Int64>
    let chain: DenialChain

    /// False if the file has no NSEC or NSEC3 records, so that negative responses cannot be validated.
    package var hasDenialChain: Bool { !chain.isEmpty }

    /// Returns nil unless the SOA record has a signature.
    init?(_ rrsets: [Zone.RRset], apex: [UInt8]) {
        guard Self.isSigned(rrsets, apex: apex),
            let first = rrsets.lazy.filter({ $0.type == .rrsig }).flatMap(\.rdata).compactMap(RRSIGFields.init)
                .min(by: { $0.expiration < $1.expiration })
        else { return nil }
        validity = min(first.inception, first.expiration)...first.expiration
        chain = DenialChain(rrsets, apex: apex)
    }

    fileprivate static func isSigned(_ rrsets: [Zone.RRset], apex: [UInt8]) -> Bool {
        rrsets.contains {
            $0.type == .rrsig && $0.owner.wire == apex && $0.rdata.contains { RRSIGFields($0)?.coveredType == .soa }
        }
    }
}

extension Zone {
    /// Whether the file has a signature for its SOA record.
    package var isSigned: Bool { PresignedZone.isSigned(rrsets, apex: origin.wire) }

    /// Nil unless the zone is signed. Sorts its denial records.
    package var presigned: PresignedZone? { PresignedZone(rrsets, apex: origin.wire) }

    /// Removes the records that a signer generates from the others.
    package mutating func removeSignatures() {
        rrsets.removeAll { [.rrsig, .nsec, .nsec3, .nsec3param].contains($0.type) }
    }
}

extension ZoneNode {

    /// Returns the RRSIG records that cover `type`, under `owner` and with the TTL of the covered records.
    func signatures(of type: RRType, owner: [UInt8], ttl: UInt32) -> [PlainRecord] {
        recordSets.filter { $0.type == .rrsig }
            .flatMap { set in (0..<set.count).map { zone.rdata(set, $0) } }
            .filter { RRSIGFields($0)?.coveredType == type }
            .map { PlainRecord(owner: owner, type: .rrsig, ttl: ttl, data: .bytes($0)) }
    }

    /// Returns the name's records of one type, followed by their signatures.
    func signedRecords(_ type: RRType) -> [PlainRecord] {
        let (owner, ttl) = (node.name, self[type]?.ttl ?? 0)
        return records(type, owner: owner) + signatures(of: type, owner: owner, ttl: ttl)
    }
}

extension ServedZone {
    /// Nil unless the zone is served with the signatures of its file.
    package var presigned: PresignedZone? { signatures as? PresignedZone }
}
