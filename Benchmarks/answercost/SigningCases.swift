import DNSWire
import SignedResponses

@testable import DNSServer

/// A query with the DO bit, which is measured before and after its zone is signed.
struct SigningCase {
    let title: String
    let type: RRType
    /// The name below the domain, or nil for the names of single instances.
    var service: String?
    var dnssecOK = true

    static let all = [
        SigningCase(title: "A, DO", type: .a),
        SigningCase(title: "SRV, DO", type: .srv),
        SigningCase(title: "NODATA, DO", type: .aaaa),
        SigningCase(title: "50 members, DO", type: .a, service: "fifty"),
        SigningCase(title: "3 of 4, DO", type: .a, service: PolicyCase.service(2, hasPolicy: true)),
        SigningCase(title: "A, no DO", type: .a, dnssecOK: false),
    ]
}

/// Returns records of the size that P-256 and compact denial give. Cached responses never call the signer.
struct ConstantSigner: ZoneSigner {
    let signedZones: SignedZones

    func observeChanges(_ observer: @escaping @Sendable (SignedZones) -> Void) {}

    func signatures(for rrset: Zone.RRset, in zone: OwnerName, origin: RRsetOrigin) -> RRsetSignatures? {
        let rdata = [UInt8](repeating: 0, count: 18) + zone.wire + [UInt8](repeating: 0, count: 64)
        return RRsetSignatures(rdata: [rdata], refreshAtSeconds: 1_800_000_000)
    }

    func cachedSignatures(for rrset: Zone.RRset, in zone: OwnerName, origin: RRsetOrigin) -> RRsetSignatures? {
        signatures(for: rrset, in: zone, origin: origin)
    }

    func denialRecords(for denial: Denial, in zone: OwnerName, mode: DenialMode, ttl: UInt32) -> [Zone.RRset] {
        guard case .noData(let name, _, _) = denial else { return [] }
        return [
            Zone.RRset(owner: name, type: .nsec, ttl: ttl, rdata: [[1, 0] + name.wire + [0, 6, 64, 0, 0, 0, 64, 3]])
        ]
    }
}
