import DNSWire
import RegistryStore
import Testing

@Suite("Dynamic records in the dashboard")
struct RecordsTests {
    @Test("Records are searched by name, type, data and key, and paged")
    func searching() async throws {
        let fixture = try DashboardFixture()
        #expect(await fixture.load("/ui/records").text.contains("No records yet."))
        var records = try (100..<250).map { (number: UInt8) in
            try DynamicRecord(
                owner: OwnerName("pc\(number).lan"), type: .a, ttl: 60, rdata: [10, 0, 0, number], keyName: "dhcp",
                updatedAt: 0)
        }
        records.append(
            try DynamicRecord(
                owner: OwnerName("lan"), type: .txt, ttl: 5, rdata: RDATA.txt("<b>".utf8), keyName: "acme",
                updatedAt: 86_400_000))
        try fixture.registry.apply(records.map { $0.put(in: .default) })
        for (query, count) in [
            ("", 100), ("page=2", 51), ("q=PC12", 10), ("q=txt", 1), ("q=10.0.0.249", 1), ("q=acme", 1),
            ("q=dhcp&page=9", 50), ("q=key_name", 0),
        ] {
            #expect(await fixture.load("/ui/records?" + query).rows.count == count, "\(query)")
        }
        let text = await fixture.load("/ui/records?q=acme").text
        #expect(text.contains(">1970-01-02 00:00:00 UTC<") && text.contains("&lt;b&gt;") && text.contains(">acme<"))
        #expect(await fixture.load("/ui/keys").rows.isEmpty)
    }
}
