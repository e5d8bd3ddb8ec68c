import DNSWire
import RegistryStore

/// What a name has that one plain registration bears alone, as most names do: an IPv4 address with a port. Its answers
/// for A and SRV are so much alike that one small block is kept for both, and either is written from that.
struct SoleRegistration: Sendable {
    var address: UInt32
    var port: UInt16
    /// As they are answered.
    var priority: UInt16
    var weight: UInt16
    /// The TTL without the lease, in seconds.
    var ttl: UInt32
    var deadlineSlot: UInt32
    /// Octets of its name, which is the question's, and the target of its SRV record.
    var nameLength: Int

    /// The same as records, for answers that have to be cut or marked.
    func composed(_ type: RRType, at name: [UInt8]) -> ComposedAnswer {
        var answer = ComposedAnswer(type: type)
        answer.answerCount = 1
        guard type == .srv else {
            answer.addresses = [.init(address: address, ttl: ttl, deadlineSlot: deadlineSlot)]
            return answer
        }
        var writer = BodyWriter(question: name, expecting: 2)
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
        ttl = defaults.ttl(member.ttl, member.deadlineSlot)
        deadlineSlot = member.deadlineSlot
        self.nameLength = nameLength
    }
}

extension ViewTree {
    /// The answer for a name's registration that has been put in the place of another one, where the name had such an
    /// answer: so who asks for what changes finds it as fast as the rest. It holds as long as the one before, which
    /// rests on the same zones.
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

extension Resolver {
    /// The answer at a name of the tree that a single plain registration bears; nil for others.
    func soleAnswer(_ members: [PlainMember], at place: Place) -> ComposedAnswer? {
        guard members.count == 1, let member = members.first, !place.isWildcard, let name = place.node, name.isHost,
            member.isAt(name)
        else { return nil }
        var answer = ComposedAnswer(type: .a)
        answer.sole = SoleRegistration(member, nameLength: name.nameLength, configuration.defaults)
        return answer
    }
}
