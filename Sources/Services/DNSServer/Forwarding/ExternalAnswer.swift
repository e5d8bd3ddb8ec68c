package import DNSClient
package import DNSWire

/// A question that only another server can answer.
package struct ExternalQuestion: Hashable, Sendable {
    /// The name in wire format, in its stored letter case.
    let name: [UInt8]
    let type: RRType
    /// The stub zone whose servers are queried. For other names, the forwarder selects the servers.
    var stubZone: StubZone?

    package init(name: [UInt8], type: RRType, stubZone: StubZone? = nil) {
        (self.name, self.type, self.stubZone) = (name, type, stubZone)
    }
}

/// The lookups at other servers that a response still needs.
package struct MissingAnswers: Hashable, Sendable {
    package let questions: Set<ExternalQuestion>
    /// Whether the name has usable records without them. Addresses of the other family count, because clients wait for
    /// both their A and their AAAA query.
    let isOptional: Bool

    package init(_ questions: Set<ExternalQuestion>, isOptional: Bool = false) {
        (self.questions, self.isOptional) = (questions, isOptional)
    }
}

/// Another server's response to an `ExternalQuestion`.
package struct ExternalAnswer: Sendable {
    package struct Record: Sendable {
        /// The owner name in wire format.
        package let owner: [UInt8]
        package let type: RRType
        package let ttl: UInt32
        /// Uncompressed RDATA.
        package let rdata: [UInt8]

        /// The type that an RRSIG covers, or the type of any other record.
        var coveredType: RRType { RRSIGFields.coveredType(type, rdata) }
    }

    /// The maximum TTL in seconds of the external records that complete one of our responses, as in SkyDNS.
    static let maxTargetTTL: UInt32 = 60

    /// NOERROR, NXDOMAIN, or SERVFAIL if no server gave a usable response.
    package let rcode: RCODE
    /// The CNAME chain and the records of the requested type.
    package var records: [Record] = []
    /// The SOA of a negative response and, with DNSSEC, its proofs.
    package var authorities: [Record] = []
    var isAuthoritative = false
    /// The server that gave the response, if it is known.
    package var server: UpstreamAddress?

    /// The lowercased names that the CNAMEs lead through, starting with `name`. A loop ends before it repeats a name.
    package func chain(from name: [UInt8]) -> [[UInt8]] {
        var targets: [[UInt8]: [UInt8]] = [:]
        for record in records.reversed() where record.type == .cname {
            targets[TreeName.folded(record.owner)] = TreeName.folded(record.rdata)
        }
        var names = [name]
        while let last = names.last, let next = targets[last], !names.contains(next) { names.append(next) }
        return names
    }

    /// Whether the authority section has the proofs that a validating client needs.
    var hasProofs: Bool { authorities.contains { $0.type == .rrsig } }

    /// The NSEC and NSEC3 records with their signatures. They also prove that a wildcard applies to an alias.
    var proofs: [Record] { authorities.filter { $0.coveredType == .nsec || $0.coveredType == .nsec3 } }

    /// The records that belong to the first `names` of the chain: their CNAMEs, the DNAMEs above them, and signatures.
    func records(of names: ArraySlice<[UInt8]>) -> [Record] {
        records.filter { record in
            let owner = TreeName.folded(record.owner)
            guard record.coveredType == .dname else { return names.contains(owner) }
            return names.contains { $0 != owner && TreeName.isSubdomain($0, of: owner) }
        }
    }
}

extension ExternalAnswer {
    /// Reads the forwarder's result, and caps the TTLs at `maxTTL` seconds.
    package init(_ outcome: ForwardOutcome, server: UpstreamAddress? = nil, maxTTL: UInt32 = .max) {
        func usable(_ rcode: RCODE) -> RCODE { rcode == .noError || rcode == .nxDomain ? rcode : .servFail }
        func convert(_ record: ResourceRecord) -> Record {
            Record(owner: record.owner.wire, type: record.type, ttl: min(record.ttl, maxTTL), rdata: record.rdata)
        }
        switch outcome {
        case .failure(let rcode, _): self.init(rcode: usable(rcode), server: server)
        case .message(let bytes):
            guard let message = try? Message(reading: bytes), usable(message.rcode) != .servFail else {
                self.init(rcode: .servFail, server: server)
                return
            }
            self.init(
                rcode: message.rcode, records: message.answers.map(convert),
                authorities: message.authorities.map(convert), isAuthoritative: message.flags.contains(.authoritative),
                server: server)
        }
    }
}
