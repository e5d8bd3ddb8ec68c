import Catalog
import JSON
import RegistryStore
import Testing

struct CatalogFileTests {
    private func instance(_ json: JSONValue) throws -> CatalogInstance {
        var problems: [CatalogProblem] = []
        let instance = try CatalogInstance(json, problems: &problems)
        #expect(problems.isEmpty)
        return instance
    }

    @Test(
        "A written file has the same strings when it is read",
        arguments: [
            "", "no", "Null", "1.10", "0x10", "a: b", "#x", " a ", "\"'\\", "<<", "&a", "*a", "a\nb\t", "é\u{301}😀",
            "\u{0}\u{7f}\u{85}\u{a0}\u{2028}\u{feff}\u{ffff}",
        ], [CatalogFile.Format.yaml, .json])
    func roundTrip(text: String, format: CatalogFile.Format) throws {
        let original = try instance([
            "service_name": .string("s" + text), "endpoint": ["type": "user", "value": .string(text + "e")],
            "tags": .texts([text]), "text": .string(text), "weight": .integer(0),
            "metadata": .object([(text, .array([.string(text), .number("1e3"), .null, true]))]),
        ])
        let entry = CatalogInstance.json(of: original.registration, checks: [])
        let lines = CatalogFile.lines(instances: [entry, entry], policies: [["service": "a"]], format: format)
        let file = try CatalogFile(parsing: Array(lines.joined(separator: "\n").utf8), format: format)
        #expect(
            try file.instances?.map { try instance($0.value).registration }
                == Array(repeating: original.registration, count: 2))
        #expect(file.policies?.count == 1 && file.problems.isEmpty)
    }

    @Test("Checks are written without their defaults")
    func shortChecks() throws {
        let text = #"[{"type":"tcp"},{"type":"tcp","port":1,"interval":"2s"},{"id":"b","type":"http","fall":5}]"#
        let list = try JSONValue.parse(Array(text.utf8))
        #expect(JSONValue.array(CatalogInstance.json(of: try HealthCheck.list(from: list))) == list)
    }

    @Test(
        "A top-level field may define anchors, unless it looks like a misspelled list",
        arguments: [("base: &a {}", 0), ("instance: &a {weight: 1}", 0), ("instance: [&a {}]", 1), ("base: 1", 1)])
    func anchors(line: String, problems: Int) throws {
        let file = try CatalogFile(parsing: Array("\(line)\npolicies: []".utf8), format: .yaml)
        #expect(file.problems.count == problems)
    }

    @Test("The manager of a policy is a part of its own, which earlier releases ignore")
    func policyManager() throws {
        var policy = RoutingPolicy()
        policy.managedBy = "shop"
        let values = RoutingPolicy.Part.allCases.map {
            policy.storedValue(of: $0).map { String(decoding: $0, as: UTF8.self) }
        }
        #expect(values == ["{}", nil, nil, #"{"managed_by":"shop"}"#])
        #expect(RoutingPolicy(stored: policy.storedJSON) == policy)
        #expect(throws: RegistryError.self) { try RoutingPolicy(policy.storedJSON) }
    }
}
