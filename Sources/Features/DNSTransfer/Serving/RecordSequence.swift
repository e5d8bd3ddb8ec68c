import DNSServer
import DNSWire

/// The answer records of a transfer, produced lazily: the SOA, the body, and the SOA again.
struct RecordSequence: Sequence, IteratorProtocol, Sendable {
    enum Body: Sendable {
        /// The response is only one SOA, which means that the client is up to date or must use TCP (RFC 1995 §2).
        case none
        case zone(ZoneSnapshot.Records)
        case steps(ArraySlice<Journal.Step>, current: ArraySlice<ResourceRecord>)
    }

    private let soa: ResourceRecord
    private var body: Body
    private var hasStarted = false

    init(soa: ResourceRecord, body: Body) {
        self.soa = soa
        self.body = body
    }

    mutating func next() -> ResourceRecord? {
        guard hasStarted else {
            hasStarted = true
            return soa
        }
        var record: ResourceRecord?
        switch body {
        case .none: return nil
        case .zone(var records):
            record = records.next()
            body = .zone(records)
        case .steps(var steps, var current):
            if current.isEmpty { current = steps.popFirst()?.records[...] ?? [] }
            record = current.popFirst()
            body = .steps(steps, current: current)
        }
        if record == nil { body = .none }
        return record ?? soa
    }
}
