package import DNSWire

/// A parsed zone file, with its records in wire format and grouped into RRsets.
package struct Zone: Sendable {
    /// The records of one owner and type.
    package struct RRset: Hashable, Sendable {
        /// The owner name, perhaps with a `*` as its first label.
        package var owner: OwnerName
        /// The type; never SOA.
        package var type: RRType
        /// The smallest TTL of the set's records, in seconds (RFC 2181 §5.2).
        package var ttl: UInt32
        /// The uncompressed RDATA of each record, in the file's letter case and without duplicates.
        package var rdata: [[UInt8]]

        package init(owner: OwnerName, type: RRType, ttl: UInt32, rdata: [[UInt8]]) {
            self.owner = owner
            self.type = type
            self.ttl = ttl
            self.rdata = rdata
        }
    }

    /// The zone's SOA record (RFC 1035 §3.3.13). Names are in wire format and times are in seconds.
    package struct SOA: Hashable, Sendable {
        /// The primary name server.
        package var mname: [UInt8]
        /// The mailbox of the person responsible for the zone.
        package var rname: [UInt8]
        /// The zone's version.
        package var serial: UInt32
        package var refresh: UInt32
        package var retry: UInt32
        package var expire: UInt32
        /// Upper bound of the TTL of negative answers (RFC 2308 §4).
        package var minimum: UInt32
        /// TTL of the record itself.
        package var ttl: UInt32

        package init(_ data: SOAData, ttl: UInt32) {
            mname = data.primary.wire
            rname = data.mailbox.wire
            serial = data.serial
            refresh = data.refresh
            retry = data.retry
            expire = data.expire
            minimum = data.minimum
            self.ttl = ttl
        }
    }

    /// The apex: the owner of the SOA record.
    package var origin: OwnerName
    /// The SOA record.
    package var soa: SOA
    /// All other records, owners in the order of their first appearance.
    package var rrsets: [RRset]
    /// Problems that don't prevent serving the zone, up to a limit that the parser sets.
    package var warnings: [ZoneFileProblem]

    package init(origin: OwnerName, soa: SOA, rrsets: [RRset], warnings: [ZoneFileProblem] = []) {
        self.origin = origin
        self.soa = soa
        self.rrsets = rrsets
        self.warnings = warnings
    }
}

/// An error or warning in a zone file, with its location.
package struct ZoneFileProblem: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file as it was named to the parser.
    package var file: String
    /// The one-based line on which the entry begins.
    package var line: Int
    /// The part of the entry, such as `TTL`, `owner` or `A data`.
    package var field: String
    /// The offending text, shortened.
    package var value: String
    /// A description of what is valid there.
    package var expected: String

    package init(file: String, line: Int, field: String, value: String, expected: String) {
        self.file = file
        self.line = line
        self.field = field
        self.value = value
        self.expected = expected
    }

    /// `zones/example.zone:12: <field>: "<value>": expected <…>`
    package var description: String { "\(file):\(line): \(field): \"\(value)\": expected \(expected)" }
}
