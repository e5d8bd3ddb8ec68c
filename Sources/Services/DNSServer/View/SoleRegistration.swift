import DNSWire
import RegistryStore

/// The data of a name with exactly one plain registration (`PlainMember`), which is the common case. One small block
/// serves both its A and its SRV response.
struct SoleRegistration: Sendable {
    var address: UInt32
    var port: UInt16
    /// The priority as served, with the default applied. The same holds for `weight`.
    var priority: UInt16
    var weight: UInt16
    /// The TTL in seconds, before it is capped by the lease.
    var ttl: UInt32
    /// The slot of the lease's deadline in `LeaseDeadlines`, or `LeaseDeadlines.none` without a lease.
    var deadlineSlot: UInt32
    /// The length of the name, which is both the query name and the SRV target.
    var nameLength: Int

    /// Expands the registration into records, for responses that need truncation or a Stale Answer code.
    func composed(_ type: RRType, at name: [UInt8]) -> ComposedAnswer {
        var answer = ComposedAnswer(type: type)
        answer.answerCount = 1
        guard type == .srv else {
            answer.addresses = [.init(address: address, ttl: ttl, deadlineSlot: deadlineSlot)]
            return answer
        }
        var writer = BodyWriter(queryName: name, expecting: 2)
        // The owner is the query name, which follows the 12-byte header.
        let service = writer.begin(owner: name, at: 12, type: .srv, ttl: ttl, deadlineSlot: deadlineSlot)
        writer.put16(priority)
        writer.put16(weight)
        writer.put16(port)
        let target = writer.messageBytes
        writer.put(name)
        writer.end(rdata: service)
        let host = writer.begin(owner: name, at: target, type: .a, ttl: ttl, deadlineSlot: deadlineSlot)
        writer.put32(address)
        writer.end(rdata: host)
        answer.additionalCount = 1
        answer.records = writer.records
        answer.body = writer.body
        return answer
    }
}

extension SoleRegistration {
    init(_ member: PlainMember, nameLength: Int, _ defaults: RecordDefaults) {
        address = member.address
        port = member.port
        priority = UInt16(truncatingIfNeeded: defaults.priority(Int(member.priority)))
        var weights = SRVWeights()
        weights.add(Int(member.weight), isExplicit: member.hasExplicitWeight)
        weight = weights.served(Int(member.weight))
        ttl = member.ttl.seconds(default: defaults.ttl)
        deadlineSlot = member.deadlineSlot
        self.nameLength = nameLength
    }
}

extension ViewTree {
    /// Builds the replacement response for an updated registration, if its name had a `SoleRegistration` response. This
    /// keeps frequently changing names on the fast path. It inherits the previous response's zone stamp.
    func renewedAnswer(at index: Index, _ entry: Entry) -> AnswerBlock? {
        guard let name = self[index].published else { return nil }
        guard let before = name.soleAnswer, members(of: index) == 1,
            let member = PlainMember(entry, at: index)
        else {
            return nil
        }
        let sole = SoleRegistration(member, nameLength: name.nameLength, defaults)
        return .make(sole, zone: (UInt32(truncatingIfNeeded: before.zone), before.zoneStamp))
    }
}
