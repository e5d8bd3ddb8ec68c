import DNSServer
import DNSWire

/// The records of a zone with the SOA under which they are transferred, and the history that leads to them.
struct ZoneVersion: Sendable {
    let snapshot: ZoneSnapshot
    let serial: Serial
    let soa: ResourceRecord
    private(set) var journal: Journal
    /// Whether the serial has also stood for other records, because a signed zone file was edited without changing it.
    /// No difference can start from such a serial.
    private var isAmbiguous = false

    /// An incremental transfer may have this many records even if the whole zone has fewer.
    private static let minIncrementalLimit = 10_000

    /// - Parameters:
    ///   - previous: The last version, which differs in its serial or its records. Its journal is continued if the
    ///     serial has increased and the difference fits.
    ///   - journalBytes: The size limit of the journal.
    init(_ snapshot: ZoneSnapshot, soa: Zone.SOA, after previous: ZoneVersion?, journalBytes: Int) {
        journal = Journal(maxSize: journalBytes)
        self.snapshot = snapshot
        serial = Serial(soa.serial)
        self.soa = ResourceRecord(soa: soa, apex: snapshot.apex)
        guard let previous else { return }
        isAmbiguous = serial == previous.serial
        guard serial.isAfter(previous.serial), !previous.isAmbiguous,
            let difference = snapshot.difference(from: previous.snapshot, limit: journal.maxRecords)
        else { return }
        journal = previous.journal
        journal.append(
            Journal.Step(
                from: previous.soa, fromSerial: previous.serial, removed: difference.removed, to: self.soa,
                added: difference.added))
    }

    /// Returns the response to a client that holds a serial, which is nil for AXFR. The client gets the whole zone if
    /// the journal does not have its serial or the differences are longer (RFC 1995 §4).
    func response(toClientAt client: Serial?) -> (kind: TransferKind, records: RecordSequence) {
        if client == serial { return (.soa, RecordSequence(soa: soa, body: .none)) }
        if let client, let steps = journal.steps(from: client) {
            let count = steps.reduce(0) { $0 + 2 + $1.removed.count + $1.added.count }
            if count <= max(snapshot.recordCount, Self.minIncrementalLimit) {
                return (.ixfr, RecordSequence(soa: soa, body: .steps(steps, current: [])))
            }
        }
        return (client == nil ? .axfr : .fallback, RecordSequence(soa: soa, body: .zone(snapshot.records)))
    }
}

extension ResourceRecord {
    init(soa: Zone.SOA, apex: OwnerName) {
        var rdata = soa.mname + soa.rname
        for number in [soa.serial, soa.refresh, soa.retry, soa.expire, soa.minimum] {
            rdata += [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: number >> $0) }
        }
        self.init(owner: DomainName(apex), type: .soa, ttl: soa.ttl, rdata: rdata)
    }
}
