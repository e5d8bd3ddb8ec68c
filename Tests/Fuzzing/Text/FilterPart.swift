import HTTPServer
import JSON

@testable import ConsulAPI

/// A choice of schema, a Consul filter, and optionally a JSON value to test. Negating a filter must invert its result,
/// and Go literals must round-trip.
struct FilterPart: FuzzPart {
    private static let schemas: [Schema] = [
        .healthService, .node, .catalogService, .agentService, .agentCheck, .member,
    ]

    private static let instance: JSONValue = [
        "Node": ["Node": "north", "Meta": [:]],
        "Service": ["ID": "m1", "Port": 25, "Tags": ["Live", "v1"], "Meta": ["a/b": "größe", "team": ""]],
        "Checks": [["Status": "passing", "ServiceTags": ["Live"]], ["Status": "warning", "ServiceTags": .null]],
    ]

    var maximumLength: Int { 512 }

    var dictionary: [String] {
        [
            " and ", " or ", "not ", " in ", " not in ", " contains ", " matches ", " is empty", " is not empty",
            "any ",
            "all ", " as ", " == ", " != ", "Service.", "Node.", "Checks", "Tags", "Meta", "Port", "Status", "Weights.",
            "EnableTagOverride", "Proxy.Upstreams", "true", "0x", #"\u00e9"#, #"\U0001F642"#, "~1",
        ]
    }

    func seeds() throws -> [[UInt8]] {
        try SeedFiles.literals(in: "ConsulAPITests/FilterTests.swift").map { [0] + $0 }
            + [[5] + "Port == 1 and a in Tags\0{\"Port\":1,\"Tags\":{\"a\":\"\"}}".utf8]
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let schema = Self.schemas[Int(input.byte()) % Self.schemas.count]
        let (source, json) = input.rest().halves
        let text = source.utf8Text
        try Self.checkLiterals(text)
        let filter: Filter
        do {
            filter = try FilterCompiler.compile(text, for: schema)
        } catch {
            return try check(!error.message.isEmpty && error.apiError.status == .internalServerError, "the error")
        }
        let value = (try? JSONValue.parse(json)) ?? Self.instance
        let budget = FilterBudget(limit: 20_000)
        let result = filter.matches(value, budget: budget)
        let negated: Filter
        do {
            negated = try FilterCompiler.compile("not (\(text))", for: schema)
        } catch {
            return try check(error.message.hasSuffix("levels of nesting"), "the negation fails: \(error.message)")
        }
        let opposite = negated.matches(value, budget: budget)
        if (try? budget.check()) != nil { try checkEqual(opposite, !result, "the result of the negation") }
    }

    private static func checkLiterals(_ text: String) throws {
        // A filter's string ends at the first quote, so the scanner has no escape for one.
        if !text.utf8.contains(UInt8(ascii: "\"")) {
            let quoted = Array(GoLiteral.quote(text).utf8)
            try checkEqual(GoLiteral.unescape(quoted.dropFirst().dropLast()), Array(text.utf8), "string round trip")
        }
        if let number = Int64(text), String(number) == text {
            try checkEqual(try GoLiteral.integer(text), number, "decimal integer")
        }
    }
}
