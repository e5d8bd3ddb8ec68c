import Catalog
import Testing

@testable import Discovery
@testable import FileSource
@testable import RegistryStore

struct SourceFileTests {
    private func parse(_ text: String, _ format: CatalogFile.Format = .json) throws -> SourceFile {
        try SourceFile(parsing: Array(text.utf8), namespace: .default, format: format)
    }

    private func line(_ item: SourceItem) -> String {
        let instance = item.registration.instance
        let metadata = instance?.metadata.map { String(decoding: $0, as: UTF8.self) } ?? "-"
        return "\(item.id) \(item.service) \(instance?.endpointType ?? "")=\(instance?.endpoint ?? "") "
            + "\(instance?.status ?? "") \(instance?.tags.joined(separator: ",") ?? "") \(metadata)"
    }

    /// Releases ignored the field, so an invalid value must not reject the file.
    @Test(arguments: [("30", 30), ("'30'", 30), ("0", 0), ("-1", nil), ("30s", nil), ("2147483648", nil)])
    func readsTheTTL(text: String, expected: UInt32?) throws {
        let file = try parse("instances:\n- {service_name: db, endpoint: {value: 'db:1'}, ttl_answer: \(text)}", .yaml)
        #expect(file.items.map(\.registration.ttl) == [expected ?? 0])
        #expect(file.warnings.map { $0.problem.warning.prefix(11) } == (expected == nil ? ["ttl_answer:"] : []))
    }

    @Test func readsPriorityAndWeight() throws {
        let entry = "instances:\n- {service_name: db, endpoint: {value: '10.9.0.1:1'}, priority: 5, weight: "
        let item = try #require(try parse(entry + "9000}", .yaml).items.first)
        for registration in [item.registration, item.replacing(id: "2").registration] {
            #expect(registration.priority == 5 && registration.weight == 9000)
        }
        #expect(try parse(entry + "0}", .yaml).items.first?.registration.srvWeight == 0)
        let problem = try parse(entry + "65536}", .yaml).invalidEntries.first?.problem
        #expect(problem?.error == "weight: expected a whole number from 0 to 65535, got 65536")
    }

    /// IDs match Amalgam8's registry: SHA-256 over the service, type and value.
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
        #expect(file.invalidEntries.isEmpty)
    }

    @Test("An entry inherits the fields of a merge key")
    func mergeKey() throws {
        let text = """
            retired: &retired {status: OUT_OF_SERVICE, tags: [old]}
            instances: [{<<: *retired, service_name: db, endpoint: {value: "b:1"}, tags: [own]}]
            """
        let file = try parse(text, .yaml)
        let instance = try #require(file.items.first?.registration.instance)
        #expect(instance.status == "OUT_OF_SERVICE" && instance.tags == ["own", "filesystem"])
        #expect(file.warnings.isEmpty)
    }

    @Test(arguments: [("TCP", "tcp"), ("Udp", "udp"), ("HTTP", "http"), ("HTTPS", "https"), ("IPP", "IPP")])
    func endpointTypeCase(_ written: String, _ expected: String) throws {
        let file = try parse("Instances: [{service_name: a, endpoint: {type: \(written), value: 'b:1'}}]", .yaml)
        #expect(file.items.first?.registration.instance?.endpointType == expected)
    }

    @Test("Unknown and duplicate fields are reported once per file")
    func ignoredFields() throws {
        let file = try parse(
            """
            {"version": 1, "instances": [
            {"service_name": "a", "endpoint": {"value": "b", "port": 1}, "tag": "x", "Status": "UP"},
            {"service_name": "a", "endpoint": {"value": "c"}, "tag": "x", "status": "UP", "status": "DOWN"}]}
            """)
        #expect(
            file.warnings.map {
                "\($0.problem.location ?? "") \($0.problem.warning.prefix { $0 != ";" }) \($0.occurrences)"
            } == [
                "1:12 version: unknown field, ignored 1", "2:69 tag: unknown field, ignored 2",
                "2:35 endpoint.port: unknown field, ignored 1", "3:89 status: duplicate field 1",
            ])
    }

    @Test("Invalid UTF-8 is accepted in a comment and rejected in a value")
    func invalidUTF8() throws {
        func parse(_ before: String, _ after: String) throws -> SourceFile {
            try SourceFile(parsing: Array(before.utf8) + [0xe9] + after.utf8, namespace: .default, format: .yaml)
        }
        #expect(try parse("# caf", "\ninstances: [{service_name: a, endpoint: {value: b}}]").items.count == 1)
        #expect(throws: CatalogProblem("the entry is not valid UTF-8").at("1:13")) {
            try parse("instances: [{service_name: caf", ", endpoint: {value: b}}]")
        }
    }

    @Test("Unquoted YAML scalars are accepted as strings")
    func yamlTexts() throws {
        let text = "instances: [{service_name: 007, endpoint: {type: user, value: 80}, tags: [1.10, true, yes]}]"
        let file = try parse(text, .yaml)
        #expect(file.items.map(\.service) == ["007"])
        #expect(file.items.first?.registration.instance?.tags == ["1.10", "true", "yes", "filesystem"])
    }

    @Test(arguments: [
        ("", CatalogFile.Format.json, "1:1 expected an object"),
        ("{\"instances\": [\n {\"service_name\": \"a\",}]}", .json, "2:23 expected a field name"),
        ("{\"instances\": [{}, \n  {}", .json, "2:5 expected ',' or ']'"),
        ("{\"instances\": []} x", .json, "1:19 expected the end of the input"),
        ("{\"services\": []}", .json, "- missing field \"instances\", expected {\"instances\": [ … ]}"),
        ("{\"instances\": {}}", .json, "1:15 expected an array"),
        ("", .yaml, "- missing field \"instances\", expected \"instances:\" followed by a list"),
        ("instances: 5", .yaml, "1:12 instances: expected a list"),
    ])
    func brokenFiles(_ text: String, _ format: CatalogFile.Format, _ expected: String) {
        #expect {
            _ = try parse(text, format)
        } throws: { error in
            guard let parseError = error as? CatalogProblem else { return false }
            #expect("\(parseError.location ?? "-") \(parseError.error)" == expected)
            return true
        }
    }

    /// Amalgam8's registry crashed on the incomplete entries.
    @Test(arguments: [
        (#"{"service_name": "a"}"#, "2:1 endpoint: missing", true),
        (#"{"service_name": "a", "endpoint": null}"#, "2:35 endpoint: missing", true),
        (#"{"service_name": "a", "endpoint": {"type": "tcp"}}"#, "2:35 endpoint.value: missing or empty", true),
        (#"{"endpoint": {"type": "tcp", "value": "b:1"}}"#, "2:1 service_name: missing or empty", true),
        (#"{"service_name": 5, "endpoint": "b:1"}"#, "2:18 service_name: expected a string, got 5", false),
        (
            #"{"service_name": "a", "endpoint": "b:1", "tags": 5}"#, "2:50 tags: expected an array of strings, got 5",
            false
        ),
        ("5", "2:1 instances: expected an object, got 5", false),
    ])
    func invalidEntries(_ entry: String, _ reason: String, _ isIncomplete: Bool) throws {
        let good = #"{"service_name": "b", "endpoint": {"type": "tcp", "value": "b:1"}}"#
        let file = try parse("{\"instances\": [\(good),\n\(entry)]}")
        #expect(file.items.map(\.service) == ["b"])
        #expect(file.invalidEntries.map { "\($0.problem.location ?? "") \($0.problem.error)" } == [reason])
        #expect(file.invalidEntries.map(\.isIncomplete) == [isIncomplete])
    }

    @Test("Fields that releases ignored never invalidate an entry, and no instance is lost to a repeated ID")
    func newFields() throws {
        let file = try parse(
            """
            policies: 5
            instances:
            - {service_name: a, endpoint: 'b:1', instance_id: one, text: hello}
            - {service_name: a, endpoint: 'b:2', instance_id: one}
            - {service_name: a, endpoint: 'b:3', instance_id: [x], text: {}, ttl: soon, lease: 5}
            - {service_name: a, endpoint: 'b:3'}
            """, .yaml)
        #expect(file.items.map(\.id.count) == [3, 16, 16, 16] && file.items.first?.registration.text == "hello")
        #expect(file.invalidEntries.isEmpty && file.warnings.count == 7)
    }

    /// Each step is a file's entries, and the services that it then registers. `?` marks a namespace that is retained.
    @Test(
        "A mistake removes nothing until it is fixed",
        arguments: [
            [("a b", "a b"), ("typo c", "c a b"), ("typo d", "d c a b"), ("a d", "a d")],
            [("a b", "a b"), ("bad c", "c a b"), ("c", "c")],
            // The deployment has always had the incomplete entry.
            [("typo a b", "a b"), ("typo a", "a"), ("a b", "a b"), ("typo a", "a b")],
            // The registry may have instances from before a restart.
            [("bad a", "a ?"), ("bad b", "b a ?"), ("b", "b")],
        ])
    func mistakes(steps: [(String, String)]) throws {
        let special = [
            "typo": "{servce_name: a, endpoint: 'h:1'}", "bad": "{service_name: a, endpoint: 'h:1', tags: 5}",
        ]
        var state = FileState(path: "default.yaml", namespace: .default)
        for (names, expected) in steps {
            let entries = names.split(separator: " ").map {
                special[String($0)] ?? "{service_name: \($0), endpoint: 'h:1'}"
            }
            state.update(to: try parse("instances: [\(entries.joined(separator: ","))]", .yaml))
            let reading = state.reading
            #expect(
                (reading.items.map(\.service) + (reading.unknown == nil ? [] : ["?"])).joined(separator: " ")
                    == expected)
        }
    }

    @Test(arguments: [
        ("default.json", "default"), ("default.conf", "default"), ("a.b.yaml", "a.b"), ("x.yml", "x"), ("x.YAML", "x"),
        ("default.json~", nil), (".default.json.swp", nil), ("#default.json#", nil), (".json", nil), ("json", nil),
        ("README.md", nil), ("..data", nil), ("4913", nil), ("default.json.bak", nil), ("a\u{7}.json", nil),
    ])
    func names(_ name: String, _ namespace: String?) {
        #expect(SourceFile.kind(ofName: name)?.namespace.tenant == namespace)
    }
}
