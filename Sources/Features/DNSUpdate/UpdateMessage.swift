import DNSWire

/// The sections of an update message, checked for everything that does not depend on the server's data.
struct UpdateMessage: Sendable {
    /// RFC 2136 §2.4.
    enum Prerequisite: Equatable {
        case rrsetExists(RRType)
        /// The RRset has exactly this canonical RDATA.
        case rrsetEquals(RRType, Set<[UInt8]>)
        case rrsetDoesNotExist(RRType)
        case nameInUse
        case nameNotInUse
    }

    /// RFC 2136 §2.5.
    enum Operation: Equatable {
        case add(RRType, ttl: UInt32, rdata: [UInt8])
        case deleteRRset(RRType)
        case deleteName
        case deleteRecord(RRType, rdata: [UInt8])
    }

    let zone: OwnerName
    /// In the order of evaluation, which puts the value-dependent ones last (RFC 2136 §3.2.5).
    private(set) var prerequisites: [(name: OwnerName, condition: Prerequisite)] = []
    private(set) var operations: [(name: OwnerName, operation: Operation)] = []

    /// Throws FORMERR for a malformed message, NOTAUTH for a class other than IN, and BADVERS.
    init(_ bytes: [UInt8]) throws(UpdateRejection) {
        let message: Message
        do {
            message = try Message(reading: bytes)
        } catch {
            throw UpdateRejection(.formErr, "the message is malformed: \(error)")
        }
        guard message.edns?.version ?? 0 == 0 else { throw UpdateRejection(.badVers, "the EDNS version is not 0") }
        guard message.questions.count == 1, let question = message.questions.first, question.type == .soa else {
            throw UpdateRejection(.formErr, "the zone section must have one entry, of type SOA")
        }
        guard question.rrClass == .in else {
            throw UpdateRejection(.notAuth, "the zone has class \(question.rrClass); expected IN")
        }
        zone = question.name.folded
        try readPrerequisites(message.answers)
        for record in message.authorities { operations.append((record.owner.folded, try Self.operation(record))) }
    }

    /// The distinct names of both sections.
    var names: [OwnerName] {
        var seen: Set<OwnerName> = []
        return (prerequisites.map(\.name) + operations.map(\.name)).filter { seen.insert($0).inserted }
    }

    /// Whether a prerequisite compares the zone's SOA record, and with it the serial.
    var comparesSerial: Bool {
        prerequisites.contains { if case .rrsetEquals(.soa, _) = $0.condition { true } else { false } }
    }

    private struct RRsetName: Hashable {
        let name: OwnerName
        let type: RRType
    }

    /// RFC 2136 §3.2.
    private mutating func readPrerequisites(_ records: [ResourceRecord]) throws(UpdateRejection) {
        var order: [RRsetName] = []
        var expected: [RRsetName: Set<[UInt8]>] = [:]
        for record in records {
            let (name, type) = (record.owner.folded, record.type)
            guard record.ttl == 0 else { throw Self.malformed("prerequisite", record) }
            switch record.rrClass {
            case .any where record.rdata.isEmpty:
                prerequisites.append((name, type == .any ? .nameInUse : .rrsetExists(type)))
            case RRClass.none where record.rdata.isEmpty:
                prerequisites.append((name, type == .any ? .nameNotInUse : .rrsetDoesNotExist(type)))
            case .in where !Self.isMetaType(type):
                let rrset = RRsetName(name: name, type: type)
                if expected[rrset] == nil { order.append(rrset) }
                expected[rrset, default: []].insert(RDATA.canonical(type: type, record.rdata))
            default: throw Self.malformed("prerequisite", record)
            }
        }
        for rrset in order { prerequisites.append((rrset.name, .rrsetEquals(rrset.type, expected[rrset] ?? []))) }
    }

    /// RFC 2136 §3.4.1.
    private static func operation(_ record: ResourceRecord) throws(UpdateRejection) -> Operation {
        let isData = !isMetaType(record.type)
        switch record.rrClass {
        case .in where isData: return .add(record.type, ttl: record.ttl, rdata: record.rdata)
        case .any where record.ttl == 0 && record.rdata.isEmpty && (isData || record.type == .any):
            return isData ? .deleteRRset(record.type) : .deleteName
        case RRClass.none where record.ttl == 0 && isData: return .deleteRecord(record.type, rdata: record.rdata)
        default: throw malformed("update", record)
        }
    }

    /// Whether no zone can have records of a type (RFC 6895 §3.1).
    private static func isMetaType(_ type: RRType) -> Bool {
        type.rawValue == 0 || type == .opt || (128...255).contains(type.rawValue)
    }

    private static func malformed(_ section: String, _ record: ResourceRecord) -> UpdateRejection {
        UpdateRejection(
            .formErr,
            "the \(section) for \(record.owner) has class \(record.rrClass), type \(record.type), TTL \(record.ttl) "
                + "and \(record.rdata.count) bytes of data, which is not a form of RFC 2136")
    }
}
