@testable import DNSWire

/// A record type of two bytes, and RDATA. Valid RDATA must survive its text form and its typed forms.
struct RecordDataPart: FuzzPart {
    func seeds() throws -> [[UInt8]] {
        try RecordTextPart().seeds().compactMap(RecordTextPart.parse).map { type, rdata in
            [UInt8(type.rawValue >> 8), UInt8(type.rawValue & 0xff)] + rdata
        }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let number: UInt16 = input.integer()
        let (type, rrClass) = (RRType(rawValue: number), RRClass(rawValue: number))
        try checkEqual(RRType(name: type.description), type, "type name")
        try checkEqual(RRClass(name: rrClass.description), rrClass, "class name")
        try Self.checkRoundTrips(type: type, rdata: input.rest())
    }

    static func checkRoundTrips(type: RRType, rdata: [UInt8]) throws {
        let text = RecordText.format(type: type, rdata: rdata)
        let canonical = RDATA.canonical(type: type, rdata)
        guard RDATAForm.isWellFormed(type: type, rdata: rdata) else {
            try check((try? RecordText.parse(type: type, text: text)) == nil, "accepted invalid \(type) data: \(text)")
            return try checkEqual(canonical, rdata, "canonical form of invalid \(type) data")
        }
        try checkEqual(try RecordText.parse(type: type, text: text), rdata, "\(type) \(text)")
        try check(
            RDATAForm.isWellFormed(type: type, rdata: canonical), "the canonical form of \(type) \(text) is invalid")
        if let rebuilt = try rebuild(type: type, rdata: rdata) { try checkEqual(rebuilt, rdata, "\(type) \(text)") }
    }

    /// Takes valid RDATA apart and builds it again, for the types that have a builder.
    private static func rebuild(type: RRType, rdata: [UInt8]) throws -> [UInt8]? {
        let octets = rdata.span.octets
        switch type {
        case .a: return RDATA.a(octets.uint32(at: 0))
        case .aaaa: return RDATA.aaaa(octets.uint64(at: 0), octets.uint64(at: 8))
        case .cname: return RDATA.name(try DomainName(wire: rdata))
        case .mx: return RDATA.mx(preference: octets.uint16(at: 0), exchange: try DomainName(wire: Array(rdata[2...])))
        case .txt: return Int(rdata[0]) == rdata.count - 1 ? RDATA.txt(rdata.dropFirst()) : nil
        case .srv:
            let srv = try SRVData(rdata: rdata)
            return RDATA.srv(priority: srv.priority, weight: srv.weight, port: srv.port, target: srv.target)
        case .soa:
            let soa = try SOAData(rdata: rdata)
            return SOAData(
                primary: soa.primary, mailbox: soa.mailbox, serial: soa.serial, refresh: soa.refresh, retry: soa.retry,
                expire: soa.expire, minimum: soa.minimum
            ).rdata
        default: return nil
        }
    }
}
