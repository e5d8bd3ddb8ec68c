import HTTPServer
import JSON
import RE2
import Testing

@testable import ConsulAPI

/// The filter language. `Tests/Conformance/peers/test_consul_filters.py` compares it with a real Consul.
@Suite struct FilterTests {
    private static let instance = #"""
        {"Node": {"Node": "north", "Meta": {}},
         "Service": {"ID": "m1", "Port": 25, "Tags": ["Live", "v1"], "Meta": {"a/b": "größe", "team": ""}},
         "Checks": [{"Status": "passing", "ServiceTags": ["Live"]}, {"Status": "warning", "ServiceTags": null}]}
        """#

    private static func matches(_ text: String) throws -> Bool {
        try FilterCompiler.compile(text, for: .healthService).matches(JSONValue.parse(Array(instance.utf8)))
    }

    @Test(arguments: [
        "Service.ID == m1", #"Service["ID"]!=`M1`"#, #"Service.ID == "\x6d\061""#, #"Service.Port == "0x19""#,
        "Service.EnableTagOverride == false", #"Service.Kind == """#, "Service.Proxy.Upstreams is empty",
        "ort in Node.Node", "Service.Tags contains Live", "Liv not in Service.Tags", "team in Service.Meta",
        "Node.Meta is empty", "Service.Meta.none != a", "Service.Meta.none matches a", "Checks.Status == warning",
        "Checks.Status != passing", "Checks.ServiceTags is empty", "not Checks.Status == critical",
        "Service.Port == 25 or Service.Port == 1 and Service.Port == 2", "not not ( Service.Tags is not empty )",
        #""/Service/Meta/a~1b" == "größe""#, #"Live in "/Checks/0/ServiceTags""#, "Service.Tags.1 == v1",
        "Service.Tags.2 != v1", #"Service.ID != "/Service/ID""#, "any Service.Meta as key { key == team }",
        "any Service.Tags as i, tag { i == 1 and tag == v1 }", "all Node.Meta as _, value { value == a }",
        "all Checks as c { all c.ServiceTags as t { t == Live and Service.Port == 25}} and Service.ID == m1",
    ])
    func expressions(text: String) throws {
        #expect(try Self.matches(text))
        #expect(try !Self.matches("not (\(text))"))
    }

    private static let invalidExpressions: [(String, String)] = [
        ("Service.Tag is empty", #"Selector "Service.Tag" is not valid"#),
        (#"Service.Tags["0"] == a"#, #"Selector "Service.Tags.0" is not valid"#),
        ("Service.ID is not empty", #"Invalid match operator "Is Not Empty" for selector "Service.ID""#),
        ("Service.Port == 2.5", #"strconv.ParseInt: parsing "2.5": invalid syntax"#),
        ("Service.ID == a-b", #"1:16 (15): no match found, expected: ".", "[", [ \t\r\n], [a-zA-Z0-9_] or EOF"#),
        ("(Service.ID == a", #"1:17 (16): rule "grouping": Unmatched parentheses"#),
        (#"Service.ID == "a"#, "Unterminated string literal"), ("Service.ID matches `a**`", "operator: `**`"),
        ("any Service.ID as c { c == a }", "is not a list or a map"),
        ("any Checks as c, c { c == 1 }", "cannot name both the index and the value"),
        ("any Checks as c { c.Name == a } or c.Name == a", #"Selector "c" is not valid"#),
        ("any Checks as a { any Checks as b { any Checks as c { c.Name == a } } }", "at most 2 levels deep"),
        (String(repeating: "(", count: 9_999), "more than 32 levels of nesting"),
        (String(repeating: "not ", count: 999), "more than 32 levels of nesting"),
        (String(repeating: " ", count: 40_000), "the limit is 32768"),
        ("Service.ID matches `\(String(repeating: "(", count: 999))`", "nests too deeply"),
        ("Service.ID matches `\(String(repeating: "[:", count: 9_999))`", "the limit is 4096"),
        ("Service.ID matches `a\(String(repeating: "*(?i)", count: 500))`", "nests too deeply"),
        ("Service.ID matches `.{0,1000}.{0,1000}` or Node.Node matches `a{100}`", "at most 4096 instructions"),
    ]

    @Test func invalidExpressionsAreRejected() {
        for (text, message) in Self.invalidExpressions {
            let error = #expect(throws: FilterError.self) { try FilterCompiler.compile(text, for: .healthService) }
            #expect(error?.message.contains(message) == true, "\(text.prefix(80))")
        }
    }

    @Test(
        arguments: [
            ("^(a|bc)+$", "abca", "abc b"), (#"^\d{2,3}$"#, "123", "1234"), ("(?i)grö[^A]", "GRÖß", "GRÖa"),
            ("(?m)^b$", "a\nb", "ab"), (#"\bb"#, "a b", "ab"), ("a.b", "aöb", "a\nb"),
            (#"^[[:upper:]\pN-]*$"#, "A-½", "a"),
            ("(?i)^[^ö]Σ$", "aς", "Öσ"),
            (#"\p{Greek}"#, "aλ", "a"), (#"\Q.\E\x41"#, ".A", "aA"),
            ("^(a*)*$", "", String(repeating: "a", count: 99) + "!"),
        ] as [(String, String, String)])
    func patterns(text: String, matching: String, other: String) throws {
        var (budget, steps) = (Pattern.maxInstructions, FilterBudget.maxSteps)
        let pattern = try Pattern(text, budget: &budget)
        #expect([matching, other].map { pattern.occurs(in: $0, remainingSteps: &steps) } == [true, false])
    }

    @Test(
        "Evaluation stops when its budget is exhausted",
        arguments: [
            "any Tags as a { any Tags as b { b == x } }", "any Tags as a { x in Tags }", "Service matches `.{0,999}x`",
            "a in Service",
        ])
    func budget(text: String) throws {
        let service = JSONValue.object([
            ("Tags", .array(Array(repeating: .string("a"), count: 500))),
            ("Service", .string(String(repeating: "a", count: 1_000_000))),
        ])
        let budget = FilterBudget(limit: 10_000)
        _ = try FilterCompiler.compile(text, for: .nodeService)
            .matches(service, budget: budget)
        #expect(throws: APIError.self) { try budget.check() }
    }

    @Test("Slow character classes take more steps than a literal", arguments: [#"\pL"#, "(?i)[^a]", #"[\W\D]"#])
    func classSteps(text: String) throws {
        func steps(_ text: String) throws -> Int {
            var (budget, remaining) = (Pattern.maxInstructions, 1_000_000)
            let pattern = try Pattern(text + "{50}x", budget: &budget)
            _ = pattern.occurs(in: String(repeating: "ö", count: 200), remainingSteps: &remaining)
            return 1_000_000 - remaining
        }
        #expect(try steps(text) > 5 * steps("ö"))
    }

    @Test("Every sequence of tokens is accepted or rejected without a trap")
    func shortInputs() {
        let tokens = ["(", ")", "[", "]", "{", "1,", "}", "\\", "?", "*", "^", "-", ":", "x", "p", "\"", "ö", " in "]
        for first in tokens {
            for second in tokens {
                for text in tokens.map({ first + second + $0 }) {
                    var (budget, steps) = (Pattern.maxInstructions, FilterBudget.maxSteps)
                    _ = try? Pattern(text, budget: &budget).occurs(in: "x1", remainingSteps: &steps)
                    _ = try? FilterCompiler.compile(text, for: .node)
                }
            }
        }
    }

    @Test(arguments: [
        ("catalog/nodes", "Node"), ("catalog/services", "ServiceName"), ("catalog/service/web", "ServiceName"),
        ("catalog/node/n1", "Service"), ("catalog/node-services/n1", "Service"), ("health/node/n1", "ServiceName"),
        ("health/service/web", "Service.Service"), ("health/checks/web", "ServiceName"),
        ("health/state/any", "ServiceName"), ("agent/services", "Service"), ("agent/checks", "ServiceName"),
        ("agent/members", "Name"),
    ])
    func routesApplyTheFilter(path: String, selector: String) async throws {
        let fixture = try ConsulFixture()
        #expect(await fixture.send(.get, "/v1/\(path)?filter=Foo==1").status == .internalServerError)
        try await fixture.register(#"{"Name":"web","Check":{"TTL":"1h"}}"#)
        let all = try await fixture.json("/v1/\(path)")
        #expect(try await fixture.json("/v1/\(path)?filter=\(selector)!=none") == all)
        #expect(try await fixture.json("/v1/\(path)?filter=\(selector)==none") != all)
    }
}
