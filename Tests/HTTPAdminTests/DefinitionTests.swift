import JSON
import RegistryStore
import Testing

@testable import HTTPAdmin
@testable import HTTPServer

/// Service definitions at `/api/v1/definitions`.
struct DefinitionTests {
    /// A definition whose whitespace, order, escapes and number format would not survive re-encoding.
    private static let odd =
        " {\"x\" : 1.50e+1,\n\t\"content_hash\":\"Qm\\u0041\", \"requirements\":{ \"cpu\":0.5 ,\"gpu\":\"any\"} }\n"

    @Test("A sequence of definition requests returns the expected statuses")
    func statuses() async throws {
        let fixture = try APIFixture()
        let steps: [(method: RequestMethod, path: String, body: String?, status: HTTPStatus)] = [
            (.get, "", nil, .ok), (.get, "/web", nil, .notFound), (.delete, "/web", nil, .notFound),
            (.put, "/web", "{}", .created), (.put, "/web", Self.odd, .ok), (.put, "/web", Self.odd, .ok),
            (.get, "/web", nil, .ok), (.put, "/a%2Fb%20%C3%A9", "{}", .created), (.get, "/a%2Fb%20%C3%A9", nil, .ok),
            (.get, "/a", nil, .notFound), (.post, "/web", "{}", .methodNotAllowed), (.put, "", "{}", .methodNotAllowed),
            (.put, "/" + String(repeating: "n", count: 64), "{}", .created),
            (.put, "/" + String(repeating: "n", count: 65), "{}", .badRequest), (.put, "/a%00b", "{}", .badRequest),
            (.put, "/%ff", "{}", .badRequest), (.get, "?before=web", nil, .badRequest),
            (.get, "?after=%f", nil, .badRequest), (.delete, "/web", nil, .ok), (.delete, "/web", nil, .notFound),
            (.get, "/web", nil, .notFound), (.put, "/web", "{}", .created),
        ]
        for (index, step) in steps.enumerated() {
            let answer = await fixture.sendRequest(step.method, "/api/v1/definitions" + step.path, step.body)
            #expect(answer.status == step.status, "\(index): \(step.method) \(step.path): \(answer.text)")
            if answer.status.code >= 400 { #expect(answer.text.contains(#""detail":""#), "\(answer.text)") }
        }
        let typed = await fixture.sendRequest(
            .put, "/api/v1/definitions/web", "{}", headers: [.contentType: "text/plain"])
        #expect(typed.status == .unsupportedMediaType)
    }

    @Test(
        "An invalid definition is rejected with an error that names the field",
        arguments: [
            ("", "body"), ("null", "body: expected an object"), ("[]", "body"), ("\"web\"", "body"), ("{", "body"),
            ("{} {}", "body"), (#"{"content_hash":5}"#, "content_hash: expected a string, got 5"),
            (#"{"docker_hash":["a"]}"#, "docker_hash: expected a string"),
            (#"{"requirements":"many"}"#, "requirements: expected an object"),
            (#"{"requirements":{"network":3}}"#, "requirements.network: expected an object"),
            (#"{"requirements":{"network":{"soft":1}}}"#, "requirements.network.soft: expected an object"),
            (
                #"{"requirements":{"network":{"soft":{"rtt":"20"}}}}"#,
                "requirements.network.soft.rtt: expected a number"
            ),
            (#"{"requirements":{"network":{"hard":{"rtt":{}}}}}"#, "requirements.network.hard.rtt: expected a number"),
            (#"{"requirements":{"cpu":"2"}}"#, "requirements.cpu: expected a number"),
            (#"{"requirements":{"memory":true}}"#, "requirements.memory: expected a number"),
        ])
    func refusals(body: String, detail: String) async throws {
        let fixture = try APIFixture()
        let answer = await fixture.sendRequest(.put, "/api/v1/definitions/web", body)
        #expect(answer.status == .badRequest)
        let message = try JSONValue.parse(answer.bytes).member("detail")?.stringValue ?? ""
        #expect(message.hasPrefix(detail), "\(message)")
        #expect(await fixture.sendRequest(.get, "/api/v1/definitions/web").status == .notFound)
    }

    @Test("A definition is returned byte for byte and appears unchanged in the list")
    func returnedVerbatim() async throws {
        let fixture = try APIFixture()
        for (service, text) in [("odd", Self.odd), ("marked", "\u{feff}" + Self.odd), ("null", #"{"cpu":null}"#)] {
            #expect(await fixture.sendRequest(.put, "/api/v1/definitions/\(service)", text).status == .created)
            let answer = await fixture.sendRequest(.get, "/api/v1/definitions/\(service)")
            #expect(answer.bytes == Array(text.utf8) && answer.headers[.contentType] == HTTPResponse.jsonType)
        }
        let list = await fixture.sendRequest(.get, "/api/v1/definitions")
        let definitions = try JSONValue.parse(list.bytes).member("definitions")
        let odd = try JSONValue.parse(Array(Self.odd.utf8))
        #expect(definitions == .object([("marked", odd), ("null", .object([("cpu", .null)])), ("odd", odd)]))
    }

    @Test("Long lists are paginated by count and by size")
    func parts() async throws {
        let fixture = try APIFixture()
        let long = #"{"x":""# + String(repeating: "y", count: 1 << 20) + #""}"#
        for number in 0..<1_005 {
            let text = number < 6 ? long : "{}"
            _ = await fixture.sendRequest(.put, "/api/v1/definitions/s%20\(10_000 + number)", text)
        }
        var names: [String] = []
        var parts: [Int] = []
        var query = ""
        repeat {
            let answer = await fixture.sendRequest(.get, "/api/v1/definitions" + query)
            let list = try JSONValue.parse(answer.bytes)
            guard case .object(let definitions)? = list.member("definitions") else { break }
            names += definitions.map(\.0)
            parts.append(definitions.count)
            query = list.member("next")?.stringValue.map { "?after=" + URLText.encodePathSegment($0) } ?? ""
        } while !query.isEmpty && parts.count < 9
        #expect(parts == [4, 1000, 1])
        #expect(names == (0..<1_005).map { "s \(10_000 + $0)" })
    }

    @Test("Definitions do not appear in other lists, and the namespace capacity limits them")
    func apart() async throws {
        var limits = RegistryLimits()
        limits.namespaceCapacity = 1
        let fixture = try APIFixture(limits: limits)
        let text = #"{"host":"10.0.0.1","port":80,"text":"t"}"#
        #expect(await fixture.sendRequest(.put, "/api/v1/definitions/web", text).status == .created)
        #expect(await fixture.sendRequest(.put, "/api/v1/definitions/web", "{}").status == .ok)
        #expect(await fixture.sendRequest(.put, "/api/v1/definitions/db", text).status == .forbidden)
        for path in ["instances", "services", "skipped"] {
            let answer = await fixture.sendRequest(.get, "/api/v1/" + path)
            #expect(answer.text.contains("[]"), "\(answer.text)")
        }
        #expect(fixture.registry.range(namespace: .default, lower: [], upper: nil).entries.isEmpty)
        // Instances and definitions have separate capacities.
        _ = try await fixture.register("web", "10.0.0.1:80")
    }
}
