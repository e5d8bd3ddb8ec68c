import Testing

@testable import Catalogs
@testable import RegistryStore

struct CatalogFileTests {
    private func parse(_ text: String, _ format: CatalogFile.Format = .json) throws -> CatalogFile {
        try CatalogFile(parsing: Array(text.utf8), namespace: .default, format: format)
    }

    private func line(_ item: CatalogItem) -> String {
        let instance = item.registration.instance
        let metadata = instance?.metadata.map { String(decoding: $0, as: UTF8.self) } ?? "-"
        return "\(item.id) \(item.service) \(instance?.endpointType ?? "")=\(instance?.endpoint ?? "") "
            + "\(instance?.status ?? "") \(instance?.tags.joined(separator: ",") ?? "") \(metadata)"
    }

    @Test func readsPriorityAndWeight() throws {
        let entry = "instances:\n- {service_name: db, endpoint: {value: '10.9.0.1:1'}, priority: 5, weight: "
        let item = try #require(try parse(entry + "9000}", .yaml).items.first)
        for registration in [item.registration, item.marked("-2")?.registration] {
            #expect(registration?.priority == 5 && registration?.weight == 9000)
        }
        let fault = #expect(throws: CatalogFile.Fault.self) { try parse(entry + "65536}", .yaml) }
        #expect(fault?.reason == "weight: expected a whole number from 0 to 65535, got 65536")
    }

    /// The ids are those of Amalgam8's registry: SHA-256 over service, type and value.
    @Test(arguments: [
        (
            #"""
            {"instances": [
              {"service_name": "db", "endpoint": {"type": "tcp", "value": "10.9.0.1:5432"}, "tags": ["v1"],
               "metadata": {"key1": "value1", "key2": 90}},
              {"SERVICE_NAME": "mq", "endpoint": {"type": "weird", "value": "10.9.0.3:5672"}, "ttl": 40,
               "status": "down"}
            ], "more": 1}
            """#, CatalogFile.Format.json
        ),
        (
            """
            instances:
            - service_name: db
              endpoint: {type: tcp, value: "10.9.0.1:5432"}
              tags: [v1]
              metadata: {key1: value1, key2: 90}
            - service_name: mq
              endpoint:
                type: weird
                value: 10.9.0.3:5672
              status: down
            """, .yaml
        ),
    ])
    func content(_ text: String, _ format: CatalogFile.Format) throws {
        let file = try parse(text, format)
        #expect(
            file.items.map(line) == [
                "fa3e174d4fb86134 db tcp=10.9.0.1:5432 UP v1,filesystem {\"key1\":\"value1\",\"key2\":90}",
                "05764ce2d95c5671 mq weird=10.9.0.3:5672 down filesystem -",
            ])
        #expect(file.items.first?.registration.host == ServiceHost(text: "10.9.0.1"))
        #expect(file.omissions.isEmpty)
    }

    @Test("Texts of YAML need no quotes, whatever they look like")
    func yamlTexts() throws {
        let text = "instances: [{service_name: 007, endpoint: {type: user, value: 80}, tags: [1.10, true, yes]}]"
        let file = try parse(text, .yaml)
        #expect(file.items.map(\.service) == ["007"])
        #expect(file.items.first?.registration.instance?.tags == ["1.10", "true", "yes", "filesystem"])
    }

    @Test(arguments: [
        ("", CatalogFile.Format.json, "1:1 expected an object"),
        ("{\"instances\": [\n {\"service_name\": \"a\",}]}", .json, "2:23 expected a member's name"),
        ("{\"instances\": [{}, \n  {}", .json, "2:5 expected ',' or ']'"),
        ("{\"instances\": []} x", .json, "1:19 expected the end of the text"),
        ("{\"services\": []}", .json, "- has no \"instances\", expected {\"instances\": [ … ]}"),
        ("{\"instances\": {}}", .json, "1:15 expected an array"),
        (
            "{\"instances\": [\n  {\"service_name\": 5}]}", .json,
            "2:3 service_name: expected a text, got 5"
        ),
        (
            "{\"instances\": [{\"service_name\": \"a\", \"endpoint\": \"b:1\"}]}", .json,
            "1:16 endpoint: expected type and value, got \"b:1\""
        ),
        ("", .yaml, "- has no \"instances\", expected \"instances:\" and a list"),
        ("instances: 5", .yaml, "1:12 instances: expected a list"),
        ("instances:\n- service_name: a\n  tags: b", .yaml, "2:3 tags: expected a list of texts, got \"b\""),
    ])
    func brokenFiles(_ text: String, _ format: CatalogFile.Format, _ expected: String) {
        #expect {
            _ = try parse(text, format)
        } throws: { error in
            guard let fault = error as? CatalogFile.Fault else { return false }
            #expect("\(fault.place ?? "-") \(fault.reason)" == expected)
            return true
        }
    }

    /// The original's process ended with such an entry.
    @Test(arguments: [
        (#"{"service_name": "a"}"#, "a has no endpoint.value, and is left out"),
        (#"{"service_name": "a", "endpoint": null}"#, "a has no endpoint.value, and is left out"),
        (#"{"service_name": "a", "endpoint": {"type": "tcp"}}"#, "a has no endpoint.value, and is left out"),
        (#"{"endpoint": {"type": "tcp", "value": "b:1"}}"#, "the entry has no service_name, and is left out"),
    ])
    func omissions(_ entry: String, _ reason: String) throws {
        let good = #"{"service_name": "b", "endpoint": {"type": "tcp", "value": "b:1"}}"#
        let file = try parse("{\"instances\": [\(good),\n\(entry)]}")
        #expect(file.items.map(\.service) == ["b"])
        #expect(file.omissions == [CatalogFile.Fault(place: "2:1", reason: reason)])
    }

    @Test(arguments: [
        ("default.json", "default"), ("default.conf", "default"), ("a.b.yaml", "a.b"), ("x.yml", "x"),
        ("default.json~", nil), (".default.json.swp", nil), ("#default.json#", nil), (".json", nil), ("json", nil),
        ("README.md", nil), ("..data", nil), ("4913", nil), ("default.json.bak", nil), ("a\u{7}.json", nil),
    ])
    func names(_ name: String, _ namespace: String?) {
        #expect(CatalogFile.kind(ofName: name)?.namespace.tenant == namespace)
    }
}
