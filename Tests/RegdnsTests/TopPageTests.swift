import JSON
import RegistryClient
import Testing

@testable import ClientCommands
@testable import CommandSupport
@testable import regdns

@Suite("The page of regdns top")
struct TopPageTests {
    private static func object(_ text: String) throws -> JSONValue { try JSONValue.parse(Array(text.utf8)) }

    /// Returns a model of a busy cluster with several problems.
    private func model() throws -> TopModel {
        var model = TopModel()
        model.status = try Self.object(
            #"""
            {"node":"n1","version":"1.2","ready":false,"not_ready":["the disk is full"],"uptime_seconds":100000,
            "counts":{"services":40,"instances":120},"degraded":[{"what":"values","why":"3 are no services"}],
            "figures":{"queries_per_second":12.345,"dns_latency_median_ms":0.05,"dns_latency_p99_ms":1.5},"warnings":[]}
            """#)
        model.members = try ["n1:alive", "n2:suspect", "n3:dead"].map { text in
            let parts = text.split(separator: ":")
            return try Self.object(#"{"name":"\#(parts[0])","address":"10.0.0.1:7946","state":"\#(parts[1])"}"#)
        }
        model.sources = [
            try Self.object(#"{"source":"docker","place":"unix:///run/docker.sock","state":"lost","problem":"away"}"#)
        ]
        model.list(
            (0..<120).map { (service: "service-\($0 % 40)", id: "\($0)", isUp: $0 % 40 != 7) })
        for number in 0..<30 {
            model.apply(
                number % 2 == 0 ? "registered" : "expired",
                try Self.object(
                    #"{"id":"x\#(number / 2)","service_name":"busy","endpoint":{"type":"tcp","value":"10.0.0.2:1"}}"#))
        }
        return model
    }

    @Test("The page fills a window of any size exactly")
    func sizes() throws {
        let model = try model()
        for rows in 1...60 {
            for columns in [1, 20, 40, 80, 200] {
                let lines = TopPage(screen: Screen(columns: columns), rows: rows).lines(model)
                #expect(lines.count == rows, "\(columns)x\(rows)")
                if columns >= 80 {
                    #expect(lines.allSatisfy { TextWidth.of($0) <= columns }, "\(columns)x\(rows): \(lines)")
                }
            }
        }
    }

    @Test("Problems appear at the top and in colour")
    func troubles() throws {
        let lines = TopPage(screen: Screen(columns: 120, hasColours: true), rows: 50).lines(try model())
        #expect(lines[0] == "n1 is \u{1B}[31mnot ready: the disk is full\u{1B}[0m, up for 1d3h, version 1.2")
        #expect(
            lines[1] == "Services: 40  Instances: 120  Queries/s: 12.3  Latency p50/p99: 0.05/1.5 ms")
        #expect(lines[2].contains("\u{1B}[33mdegraded: values: 3 are no services"))
        let text = lines.joined(separator: "\n")
        for part in ["\u{1B}[31mdead", "\u{1B}[33msuspect", "\u{1B}[31mlost", "\u{1B}[33mexpired"] {
            #expect(text.contains(part), "\(part): \(text)")
        }
    }

    @Test("Services are sorted by the selected order, and removed instances are not counted")
    func order() throws {
        let model = try model()
        #expect(model.rows(by: .instances).first?.instances == 3)
        #expect(model.rows(by: .changes).first?.name == "busy")
        #expect(model.rows(by: .changes).first.map { [$0.instances, $0.changes] } == [0, 30])
        #expect(model.rows(by: .instances).first { $0.name == "service-7" }?.up == 0)
        #expect(model.changes.count == 30 && model.changes.first?.instance.id == "x14")
    }
}
