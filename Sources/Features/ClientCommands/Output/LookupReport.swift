import DNSClient
import DNSWire
import JSON

/// Formats the JSON output of `regdns lookup`.
enum LookupReport {
    static func json(_ reply: NameServer.Reply, _ question: Question) -> JSONValue {
        let message = reply.message
        func records(_ records: [ResourceRecord]) -> JSONValue {
            .array(
                records.map { record in
                    .object([
                        ("name", .string(record.owner.description)), ("type", .string(record.type.name)),
                        ("ttl", .integer(Int(record.ttl))),
                        ("data", .string(RecordText.format(type: record.type, rdata: record.rdata))),
                    ])
                })
        }
        return JSONValue.object([
            ("name", .string(question.name.description)), ("type", .string(question.type.name)),
            ("rcode", .string(message.rcode.name)),
            ("authoritative", .bool(message.flags.contains(.authoritative))), ("tcp", .bool(reply.transport == .tcp)),
            ("answers", records(message.answers)), ("authorities", records(message.authorities)),
            ("additionals", records(message.additionals)),
        ])
    }
}
