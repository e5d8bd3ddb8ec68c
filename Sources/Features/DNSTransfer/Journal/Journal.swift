import DNSWire

/// The latest differences between the versions of one zone, for IXFR (RFC 1995).
///
/// The oldest differences are dropped at the limits. A secondary that needs one of them gets the whole zone.
struct Journal: Sendable {
    /// The records that turn one version of a zone into the next.
    struct Step: Sendable {
        let from: ResourceRecord
        let fromSerial: Serial
        let removed: [ResourceRecord]
        let to: ResourceRecord
        let added: [ResourceRecord]

        /// The step as a difference sequence (RFC 1995 §4).
        var records: [ResourceRecord] { [from] + removed + [to] + added }

        /// An estimate of the memory used, in bytes.
        var size: Int { records.reduce(0) { $0 + Journal.recordOverhead + $1.owner.wire.count + $1.rdata.count } }
    }

    static let maxSteps = 2048
    /// The memory of a record besides its owner and RDATA, in bytes.
    private static let recordOverhead = 96

    /// The limit on `size`.
    let maxSize: Int
    private var steps: [Step] = []
    private(set) var size = 0

    init(maxSize: Int) { self.maxSize = maxSize }

    var count: Int { steps.count }
    /// No step with more records than this fits.
    var maxRecords: Int { maxSize / Self.recordOverhead }

    /// Adds a step that starts where the last one ended.
    mutating func append(_ step: Step) {
        steps.append(step)
        size += step.size
        var dropped = 0
        while steps.count - dropped > Self.maxSteps || size > maxSize {
            size -= steps[dropped].size
            dropped += 1
        }
        steps.removeFirst(dropped)
    }

    /// Returns the steps from a serial to the latest version, or nil if the journal does not have that serial.
    func steps(from serial: Serial) -> ArraySlice<Step>? {
        steps.lastIndex { $0.fromSerial == serial }.map { steps[$0...] }
    }
}
