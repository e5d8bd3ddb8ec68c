import DNSWire
import RegistryStore

@testable import DNSUpdate

/// A dynamic update (RFC 2136). It is planned twice, the second time on top of its own result, and every record that it
/// writes must survive being stored.
struct UpdateMessagePart: FuzzPart {
    private static let author = NameState.Author(keyName: "key", unixMilliseconds: 1_700_000_000_000)

    func seeds() throws -> [[UInt8]] {
        let data: [(RRType, String)] = [
            (.a, "192.0.2.1"), (.aaaa, "2001:db8::1"), (.cname, "Www.test."), (.ptr, "host.test."), (.txt, "a b"),
            (.srv, "1 2 80 www.test."), (.dhcid, "AAIBY2/A"), (.mx, "1 mail.test."),
        ]
        let (zone, host) = (try DomainName("test"), try DomainName("Host.test"))
        return try data.enumerated().flatMap { index, item in
            let (type, rdata) = (item.0, try RecordText.parse(type: item.0, text: item.1))
            func record(_ rrClass: RRClass, _ type: RRType, _ rdata: [UInt8] = []) -> ResourceRecord {
                ResourceRecord(owner: host, type: type, rrClass: rrClass, ttl: 0, rdata: rdata)
            }
            let add = record(.in, type, rdata)
            let cases: [(prerequisites: [ResourceRecord], updates: [ResourceRecord])] = [
                ([record(.none, .any), record(.none, type)], [record(.any, type), add]),
                ([record(.any, .any), record(.any, type), add], [record(.any, .any)]),
                ([], [record(.none, type, rdata), add, record(.in, .a, [10, 0, 0, 1])]),
            ]
            return cases.map { prerequisites, updates in
                var writer = ResponseWriter(
                    limit: 512, id: UInt16(index), flags: [], opcode: .update,
                    question: Question(name: zone, type: .soa))
                for record in prerequisites { writer.append(.answer, record) }
                for record in updates { writer.append(.authority, record) }
                return writer.finish()
            }
        }
    }

    func run(_ input: [UInt8]) throws {
        guard let message = try? UpdateMessage(input) else { return }
        // The ID selects what the names have besides dynamic records.
        let other: NameState.RRsets = input[1] & 1 == 0 ? [:] : [.a: [[192, 0, 2, 1]]]
        var records: [OwnerName: [DynamicRecord]] = [:]
        for _ in 0..<2 {
            let states = message.names.map { name in
                let state = NameState(
                    name, isApex: name == message.zone, isService: input[1] & 2 != 0, records: records[name] ?? [],
                    other: other)
                return (name, state)
            }
            let plan = UpdatePlan(message, states: Dictionary(uniqueKeysWithValues: states), author: Self.author)
            try check(plan.rcode == .noError || plan.intents(in: .default).isEmpty, "a rejected update has changes")
            for record in plan.written { try checkEqual(try DynamicRecord(record.json), record, "stored record") }
            for (name, records) in plan.records where records.count > 1 {
                try check(!records.contains { $0.type == .cname }, "\(name) has a CNAME and other records")
            }
            records = plan.records
        }
    }
}
