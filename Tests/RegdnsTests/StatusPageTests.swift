import JSON
import Testing

@testable import ClientCommands
@testable import CommandSupport
@testable import regdns

@Suite("The status page for a terminal")
struct StatusPageTests {
    private func page(_ fields: String) throws -> [String] {
        let status = try JSONValue.parse(Array(#"{"node":"n1","ready":true,\#(fields)}"#.utf8))
        return StatusReport.page(status, on: Screen(columns: 80))
    }

    @Test(
        "The second line reports whether data is persisted",
        arguments: [
            (#""store":"memory","gossip":"off""#, "Data is not persisted and is lost when this node stops"),
            (#""store":"memory","gossip":"10.0.0.1:7946""#, "Data is not persisted and is lost when all cluster"),
            (#""store":"memory","data_dir":"/d","data":"ok""#, "Data is persisted in /d"),
            (#""store":"memory","data_dir":"/d","data":"disk full""#, "Changes are not persisted, because /d cannot"),
            (#""store":"etcd""#, "Data is persisted by the external store (etcd)"),
        ])
    func persistence(statusFields: String, expected: String) throws {
        let lines = try page(#""facts":{\#(statusFields)}"#)
        #expect(lines[1].hasPrefix(expected), "\(lines)")
    }

    @Test("Fractions are rounded, counts are exact, and missing values are omitted")
    func sections() throws {
        let lines = try page(
            #"""
            "counts":{"skipped_values":1234567},"figures":{"queries_per_second":1666.66666667,
            "dns_latency_median_ms":0.0123456,"dns_latency_p99_ms":null}
            """#)
        #expect(
            Array(lines.dropFirst(2)) == [
                "", "Registry", "  Skipped values  1234567", "", "Traffic", "  Queries/s       1667",
                "  Median latency  0.012 ms",
            ])
    }

    @Test(
        "Rounding keeps about three digits",
        arguments: [
            (0, "0"), (0.0001, "<0.001"), (0.05, "0.05"), (0.9999, "1"), (1.234, "1.23"), (99.99, "100"), (-1, nil),
        ] as [(Double, String?)])
    func rounding(number: Double, expected: String?) {
        #expect(NumberFormat.rounded(number) == expected)
    }
}
