import DNSServer
import DNSWire
import RegistryStore

/// The sections of a response to a query with the DO bit, as RRsets.
struct SignedResponse {
    var answers: [ResponseRRset] = []
    var authorities: [ResponseRRset] = []
    var additionals: [ResponseRRset] = []
    /// Whether the response has a compact denial (RFC 9824).
    var isCompactDenial = false

    /// Encodes the sets, each followed by its signatures. Returns nil if the answers do not fit in a message.
    ///
    /// - Parameters:
    ///   - rotatesAnswers: Whether the records of each answer set are rotated.
    ///   - rotatesOthers: The same for the other two sections.
    func encoded(for lookup: Lookup, rotatesAnswers: Bool, rotatesOthers: Bool) -> ComposedAnswer? {
        var encoder = Encoder(queryName: lookup.queryName)
        var answer = ComposedAnswer(type: lookup.type)
        answer.answerCount = encoder.append(answers, rotates: rotatesAnswers)
        answer.authorityCount = encoder.append(authorities, rotates: rotatesOthers)
        guard encoder.fits else { return nil }
        let required = encoder
        answer.additionalCount = encoder.append(additionals, rotates: rotatesOthers)
        if !encoder.fits { (encoder, answer.additionalCount) = (required, 0) }
        answer.records = encoder.writer.records
        answer.body = encoder.writer.body
        answer.signed = .rrsets(SignedLayout(sets: encoder.sets, isCompactDenial: isCompactDenial))
        // RFC 4035 §3.1.6 allows AD for data that the server itself has signed, and SkyDNS sets it.
        let sets = answers + authorities
        answer.isAuthenticated = !sets.isEmpty && sets.allSatisfy(\.isSignedOnline)
        return answer
    }

    private struct Encoder {
        var writer: BodyWriter
        var sets: [SignedLayout.RRset] = []
        /// The message offsets of the targets that later owner names may point to.
        private var targets: [[UInt8]: Int] = [:]

        init(queryName: [UInt8]) { writer = BodyWriter(queryName: queryName) }

        var fits: Bool { writer.body.count <= BodyWriter.maxBytes }

        /// Returns the number of records that were written.
        mutating func append(_ section: [ResponseRRset], rotates: Bool) -> Int {
            let start = writer.records.count
            for set in section {
                let ownerOffset = targets[set.owner]
                let moves = rotates && set.records.count > 1
                for var record in set.records {
                    (record.owner, record.ttl) = (set.owner, set.ttl)
                    writer.append(record, at: ownerOffset)
                    if !moves, let target = writer.lastTarget { targets[target.name] = target.offset }
                }
                let dataEnd = writer.records.count
                let slot = set.records.first?.deadlineSlot ?? LeaseDeadlines.none
                for rdata in set.signatures {
                    let record = PlainRecord(
                        owner: set.owner, type: .rrsig, ttl: set.ttl, deadlineSlot: slot, data: .bytes(rdata))
                    writer.append(record, at: ownerOffset)
                }
                sets.append(SignedLayout.RRset(dataEnd: dataEnd, end: writer.records.count, rotates: moves))
            }
            return writer.records.count - start
        }
    }
}

extension [PlainRecord] {
    /// Returns the lowercased name at the end of the CNAME chain that starts at `name`.
    func lastName(from name: [UInt8]) -> [UInt8] {
        reduce(name) { name, record in
            guard record.type == .cname, TreeName.folded(record.owner) == name else { return name }
            return record.target.map(TreeName.folded) ?? name
        }
    }
}
