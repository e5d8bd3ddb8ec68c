import DNSWire
import RegistryStore

@testable import DNSServer

extension DynamicRecord {
    /// Parses `NAME TYPE DATA`. Names without a final dot are relative to `skydns.local`.
    init(line: String, ttl: UInt32 = 60, updatedAt: Int64 = 0) throws {
        let words = line.split(separator: " ", maxSplits: 2).map(String.init)
        let type = RRType(name: words[1]) ?? .any
        try self.init(
            owner: OwnerName(ViewHarness.absolute(words[0])), type: type, ttl: ttl,
            rdata: RecordText.parse(type: type, text: words[2], origin: OwnerName("skydns.local")), keyName: "dhcp",
            updatedAt: updatedAt)
    }
}

/// Shorthands for dynamic records.
extension ViewHarness {
    static func absolute(_ name: String) -> String { name.hasSuffix(".") ? name : name + ".skydns.local." }

    func addRecords(_ lines: String..., ttl: UInt32 = 60, at time: Int64 = 0, in tenant: Namespace = .default) throws {
        _ = try registry.apply(lines.map { try DynamicRecord(line: $0, ttl: ttl, updatedAt: time).put(in: tenant) })
    }

    func removeRecords(_ lines: String...) throws {
        _ = try registry.apply(lines.map { try DynamicRecord(line: $0).delete(in: .default) })
    }

    /// Returns the sorted `TYPE DATA` of the answers, without the domain; nil for NXDOMAIN.
    func answerData(_ name: String, _ type: RRType, client: [UInt8] = [192, 0, 2, 1]) throws -> [String]? {
        let response = try sendQuery(Self.absolute(name), type, tcp: true, client: client)
        guard response.rcode != .nxDomain else { return nil }
        return response.answers.map {
            "\($0.type) \(RecordText.format(type: $0.type, rdata: $0.rdata))".replacing(".skydns.local.", with: "")
        }.sorted()
    }
}
