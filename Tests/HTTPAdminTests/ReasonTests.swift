import Testing

@testable import HTTPAdmin
@testable import HTTPServer

@Suite("Error details")
struct ReasonTests {
    @Test(
        "Every error response has a detail in addition to Amalgam8's message",
        arguments: [
            (.post, "/api/v1/instances", #"{"ttl":"30"}"#, 400, "ttl: expected a whole number"),
            (.post, "/api/v1/instances", "{", 400, "body at byte 1: expected a field name"),
            (.post, "/api/v1/instances", "{}", 400, "service_name: missing or empty"),
            (.post, "/api/v1/instances", #"{"service_name":"x"}"#, 400, "endpoint: missing"),
            (
                .post, "/api/v1/instances", #"{"service_name":"x","endpoint":{"value":"a"}}"#, 400,
                "endpoint.type: missing or empty"
            ),
            (.post, "/api/v1/instances", APIFixture.body("x", ""), 400, "endpoint.value: missing or empty"),
            (
                .post, "/api/v1/instances", APIFixture.body("x", "a", #","status":"ALL""#), 400,
                #"status: "ALL" is not a valid status"#
            ),
            (
                .post, "/api/v1/instances", APIFixture.body(long, "a"), 400,
                "service name: 65 bytes, expected at most 64"
            ),
            (.get, "/api/v1/instances?colour=red", nil, 400, #"unknown parameter "colour""#),
            (.get, "/api/v1/instances?fields=colour", nil, 400, #"fields: "colour" is not one of"#),
            (.get, "/api/v1/instances/none", nil, 404, "id: no such instance"),
            (.put, "/api/v1/instances/none", APIFixture.body("x", "a"), 410, "id: no such instance"),
            (.put, "/api/v1/instances/none/heartbeat", nil, 410, "id: no such instance"),
            (.delete, "/api/v1/instances/none", nil, 410, "id: no such instance"),
            (.get, "/api/v1/services/none", nil, 404, #"service "none" has no instances"#),
            (.get, "/api/v1/nothing", nil, 404, "path: no such route"),
            (.patch, "/api/v1/services", nil, 405, "allowed methods: GET"),
            (.get, "/api/v1/services/%fc", nil, 400, "path: invalid percent-encoding"),
            (.get, "/api/v1/instances?service_name=%fc", nil, 400, "query: invalid percent-encoding"),
            (.get, "/api/v1/events?service_name=%fc", nil, 400, "query: invalid percent-encoding"),
            (.get, "/api/v1/events?colour=red", nil, 400, "query: the only supported parameter is service_name"),
            (.get, "/api/v1/cluster/members", nil, 409, "gossip is disabled"),
        ] as [(RequestMethod, String, String?, Int, String)])
    func reasons(method: RequestMethod, target: String, body: String?, status: Int, reason: String) async throws {
        let answer = await (try APIFixture()).sendRequest(method, target, body)
        #expect(answer.status.code == status)
        #expect(answer.error?.isEmpty == false)
        #expect(answer.detail?.hasPrefix(reason) == true, "\(answer.text)")
        #expect(answer.headers[.errorDetail] == answer.detail)
    }

    private static let long = String(repeating: "s", count: 65)

    @Test("Errors never echo the token or the content type")
    func heads() async throws {
        let fixture = try APIFixture()
        let fields: [HTTPFields] = [
            [.authorization: "Bearer secret"], [.authorization: "secret"], [.contentType: "secret/x"],
        ]
        for headers in fields {
            let answer = await fixture.sendRequest(
                .post, "/api/v1/instances", APIFixture.body("x", "a"), headers: headers)
            #expect(answer.detail?.isEmpty == false && !answer.text.contains("secret"), "\(answer.text)")
        }
    }
}
