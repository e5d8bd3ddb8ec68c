import DNSWire
import RegistryStore

/// A fast path for composing responses of plain registrations (`PlainMember`), which are the common case. It produces
/// the same records as `find` and `compose` at a tenth of the cost.
extension Resolver {
    /// Returns the A, AAAA or SRV response for a name with only plain registrations, or nil if the general path is
    /// needed.
    func plainAnswer(_ lookup: inout Lookup) -> ComposedResult? {
        guard lookup.acceptsAddressList || lookup.type == .srv, lookup.notes == nil, lookup.tenant != nil,
            let location = plainLocation(lookup), let node = location.node,
            siteContent(at: lookup.queryName, beside: location) == nil
        else { return nil }
        guard let (members, targets) = plainMembers(at: location, node, &lookup) else {
            let filter = ViewTree.MemberFilter(isOwnOnly: !configuration.subtreeAnswers && !location.isWildcard)
            return addressList(below: node, filter: filter, &lookup).map {
                finish($0.sections, location: location, &lookup)
            }
        }
        if lookup.type == .aaaa { return .answer(.noData(.aaaa), location: location) }
        if let sole = soleAnswer(members, at: location) { return .answer(sole, location: location) }
        let defaults = configuration.defaults
        var answer = ComposedAnswer(type: lookup.type)
        answer.answerCount = members.count
        if lookup.type == .a {
            answer.addresses = members.map {
                .init(address: $0.address, ttl: $0.ttl.seconds(default: defaults.ttl), deadlineSlot: $0.deadlineSlot)
            }
        } else {
            var writer = BodyWriter(queryName: lookup.queryName, expecting: 2 * members.count)
            guard write(services: members, targets, owner: lookup.queryName, to: &writer) else { return nil }
            answer.additionalCount = writer.records.count - members.count
            answer.records = writer.records
            answer.body = writer.body
        }
        if configuration.roundRobin { answer.rotating = 0..<members.count }
        if members.count > 1 { answer.uniformTTLCap = configuration.ttl }
        return .answer(answer, location: location)
    }

    /// Returns the plain registrations at `location` and, for SRV queries, their names.
    private func plainMembers(
        at location: NameLocation, _ node: NameNode, _ lookup: inout Lookup
    ) -> (members: [PlainMember], names: [NameNode])? {
        let needsNames = lookup.type == .srv
        let ownOnly = !configuration.subtreeAnswers && !location.isWildcard
        return readTree(&lookup) { tree in
            // The read holds the lock, so the change count matches the tree.
            tree.plainMembers(below: node, isWildcard: location.isWildcard, changes: view.changeCount).flatMap {
                guard !tree.maySelect($0), !ownOnly || tree.areOwn($0, of: node) else { return nil }
                return ($0, needsNames ? tree.names(of: $0) : [])
            }
        }
    }

    /// The offset of the query name in a message, right after the header.
    private static let questionOffset = 12

    /// Returns the location of the registrations if they alone determine the response, and nil otherwise.
    private func plainLocation(_ lookup: Lookup) -> NameLocation? {
        let name = lookup.queryName
        guard let zone = servedZone(of: name), zone.authority.isDomain,
            zone.authority.scheme == nil, !zone.hasCuts, zone.find(name, table) == nil, !isLocalAlias(name),
            lookup.node?.isPlaceholder != true, dynamicRRsets(at: name)?.isEmpty != false
        else { return nil }
        let isWildcard = Self.isWildcard(name, 0)
        var label = isWildcard ? 1 + Int(name[0]) : 0
        while name[label] != 0 {
            // Labels with a leading underscore and inner wildcards need the general path.
            guard name[label + 1] != UInt8(ascii: "_"), !Self.isWildcard(name, label) else { return nil }
            label += 1 + Int(name[label])
        }
        guard isWildcard else { return lookup.node.map { NameLocation(node: $0) } }
        guard lookup.node == nil, let above = TreeName.parent(of: name) else { return nil }
        return node(of: above).map { NameLocation(node: $0, isWildcard: true) }
    }

    /// Whether the label at offset `start` is a wildcard: `*` or, as in SkyDNS, `any`.
    private static func isWildcard(_ name: [UInt8], _ start: Int) -> Bool {
        switch name[start] {
        case 1: name[start + 1] == UInt8(ascii: "*")
        case 3: name[(start + 1)...(start + 3)].elementsEqual("any".utf8)
        default: false
        }
    }

    /// Writes SRV records and their targets' addresses. Returns false if the priorities differ or the records don't
    /// fit.
    private func write(
        services members: [PlainMember], _ targets: [NameNode], owner: [UInt8], to writer: inout BodyWriter
    ) -> Bool {
        let defaults = configuration.defaults
        let priority = members[0].priority
        guard targets.count == members.count, members.allSatisfy({ $0.priority == priority }) else { return false }
        var weights = SRVWeights()
        for member in members { weights.add(Int(member.weight), isExplicit: member.hasExplicitWeight) }
        /// The message offsets of the targets.
        var offsets: [Int] = []
        offsets.reserveCapacity(members.count)
        for (member, target) in zip(members, targets) {
            let start = writer.begin(
                owner: owner, at: Self.questionOffset, type: .srv, ttl: member.ttl.seconds(default: defaults.ttl),
                deadlineSlot: member.deadlineSlot)
            writer.put16(UInt16(truncatingIfNeeded: defaults.priority(Int(priority))))
            writer.put16(weights.served(Int(member.weight)))
            writer.put16(member.port)
            offsets.append(writer.messageBytes)
            if target.isHost {
                writer.put(target)
            } else {
                guard let name = names.hostName(of: target.name) else { return false }
                writer.put(name)
            }
            writer.end(rdata: start)
            guard writer.body.count <= BodyWriter.maxBytes else { return false }
        }
        // As in `compose`, compression pointers have 14 bits, and the additional section is complete or absent.
        let reaches = writer.messageBytes <= 0x4000
        for (number, (member, offset)) in zip(members, offsets).enumerated() {
            let owner = reaches ? [] : names.hostName(of: targets[number].name) ?? []
            let start = writer.begin(
                owner: owner, at: reaches ? offset : nil, type: .a, ttl: member.ttl.seconds(default: defaults.ttl),
                deadlineSlot: member.deadlineSlot)
            writer.put32(member.address)
            writer.end(rdata: start)
            guard writer.body.count <= BodyWriter.maxBytes else {
                writer.rollBack(records: members.count)
                break
            }
        }
        return true
    }

    /// Returns a `SoleRegistration` response if the name has exactly one plain registration of its own, and nil
    /// otherwise.
    private func soleAnswer(_ members: [PlainMember], at location: NameLocation) -> ComposedAnswer? {
        guard members.count == 1, let member = members.first, !location.isWildcard, let name = location.node,
            name.isHost, member.isAt(name)
        else { return nil }
        var answer = ComposedAnswer(type: .a)
        answer.sole = SoleRegistration(member, nameLength: name.nameLength, configuration.defaults)
        return answer
    }
}
