import Basics
import DNSClient
import DNSServer
import DNSWire
import RegistryStore

/// Notes about names that other servers resolve.
extension AnswerNotes {

    /// Records how the target of an alias was resolved by another server.
    func note(target: [UInt8], route: NameRoute, answer: ExternalAnswer) {
        let result =
            answer.rcode == .servFail
            ? "gave no usable response"
            : "responded with \(answer.rcode.name)" + (answer.server.map { " (\($0))" } ?? "")
        note(.forward, "\(text(target)) is resolved by \(description(of: route)), which \(result).")
    }

    /// Records why the target of an alias was not resolved.
    func note(unresolved target: [UInt8], route: NameRoute) {
        guard route.isExternal else {
            return note(
                .forward, "\(text(target)) is not resolved, because no server is configured for it (--forward).")
        }
        note(.access, "\(text(target)) is not resolved, because your address is not allowed (--allow-recursion).")
    }

    private func description(of route: NameRoute) -> String {
        switch route {
        case .hosts: "the hosts files"
        case .zone: "this server"
        case .stubZone(let zone): "the servers of the stub zone \(zone.name.textWithoutFinalDot)"
        case .forwardZone(let apex): "the servers of the forward zone \(text(apex))"
        case .upstreams: "the upstream servers"
        case .unavailable: "no server"
        }
    }
}

/// Notes about dynamic records.
extension AnswerNotes {
    /// The most records of one RRset that get their own sentence.
    private static let maxDynamicRecords = 20

    /// Records the use of a dynamic RRset.
    func note(served records: [DynamicRecord], ttl: UInt32) {
        setSource(.registry)
        note(records) { $0.ttl > ttl ? "; its TTL is lowered to \(ttl) s, the lowest in its record set." : "." }
    }

    func note(hidden records: [DynamicRecord], because reason: String) {
        note(records) { _ in "; it is omitted because \(reason)." }
    }

    private func note(_ records: [DynamicRecord], ending: (DynamicRecord) -> String) {
        // A PTR record or a zone file can lead here from any tenant's query.
        guard let first = records.first, domains.owner(of: first.owner.wire) ?? Domains.defaultTenant == caller.tenant
        else { return }
        for record in records.prefix(Self.maxDynamicRecords) {
            let data = record.dataText
            let shown = data.count > 80 ? data.prefix(80) + "…" : data
            note(
                .record,
                "A dynamic update with the key \(record.keyName) added \(text(record.owner.wire)) \(record.type) "
                    + "\(shown) at \(CivilTime(unixMilliseconds: record.updatedAt).rfc3339)\(ending(record))")
        }
        guard records.count > Self.maxDynamicRecords else { return }
        note(.record, "\(text(first.owner.wire)) has \(records.count - Self.maxDynamicRecords) more dynamic records.")
    }
}
