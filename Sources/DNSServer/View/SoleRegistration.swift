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

/// Layout: as all up to 20; 20 octets of the SRV record's data, priority, weight and port (UInt16 each, as on the
/// wire), 28 address, 32 slot of the lease (as all), 36 TTL.
extension AnswerBlock {
    static let soleSize = 40
    /// Octets of an SRV record before its target.
    static let serviceSize = 18
    // As numbers, since constants of other modules cost a call each time.
    /// OPT, under which it is kept: no question has this type.
    private static var soleType: UInt16 { 41 }
    static var addressType: UInt16 { 1 }
    static var serviceType: UInt16 { 33 }

    static func make(_ sole: SoleRegistration, zone: (number: UInt32, stamp: UInt32)) -> AnswerBlock {
        let block = RawBlock.allocate(soleSize)
        block.store(zone.number, at: 8)
        block.store(zone.stamp, at: 12)
        block.store(soleType, at: 16)
        block.store(Flag.sole | Flag.authoritative, at: 18)
        block.store(UInt16(6 + sole.nameLength).bigEndian, at: 20)
        block.store(sole.priority.bigEndian, at: 22)
        block.store(sole.weight.bigEndian, at: 24)
        block.store(sole.port.bigEndian, at: 26)
        block.store(sole.address, at: 28)
        block.store(sole.deadlineSlot, at: 32)
        block.store(sole.ttl, at: 36)
        return AnswerBlock(block: block)
    }

    /// Whether it answers questions for a type.
    @inline(__always)
    func isFor(_ type: RRType) -> Bool {
        let kept = self.type
        return kept == type.rawValue
            || kept == Self.soleType && (type.rawValue == Self.addressType || type.rawValue == Self.serviceType)
    }

    // Of a sole registration alone.

    /// The length of an SRV record's data and what stands there before the target, as on the wire.
    @inline(__always) var serviceData: UInt64 { block.load(20, as: UInt64.self) }
    @inline(__always) var address: UInt32 { block.load(28, as: UInt32.self) }
    @inline(__always) var soleTTL: UInt32 { block.load(36, as: UInt32.self) }

    var isSole: Bool { flags & Flag.sole != 0 }

    var sole: SoleRegistration {
        func number(_ offset: Int) -> UInt16 { UInt16(bigEndian: block.load(offset, as: UInt16.self)) }
        return SoleRegistration(
            address: address, port: number(26), priority: number(22), weight: number(24), ttl: soleTTL,
            deadlineSlot: deadlineSlot, nameLength: Int(number(20)) - 6)
    }
}

extension ViewTree {
    /// The answer for a name's registration that has been put in the place of another one, where the name had such an
    /// answer: so who asks for what changes finds it as fast as the rest. It holds as long as the one before, which
    /// rests on the same zones.
    func renewedAnswer(at index: Index, _ entry: Entry) -> AnswerBlock? {
        guard let name = self[index].published else { return nil }
        var address = name.answers
        while address != 0, !AnswerBlock(block: RawBlock(address: address)).isSole {
            address = AnswerBlock(block: RawBlock(address: address)).next
        }
        guard address != 0, members(of: index) == 1, let member = PlainMember(entry, at: index) else {
            return nil
        }
        let before = AnswerBlock(block: RawBlock(address: address))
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
