import RegdnsTestKit
import RegistryStore
import Testing

@testable import EurekaAPI
@testable import HTTPServer

/// Parsing of application lists from remote Eureka servers.
struct ApplicationListTests {
    private static func instance(_ id: String, _ more: String = "") -> String {
        #"{"instanceId":"\#(id)","hostName":"h\#(id).example","app":"WEB","ipAddr":"10.0.0.\#(id)","#
            + #""status":"UP","port":{"$":80,"@enabled":"true"}\#(more)}"#
    }

    private static func list(_ application: String, _ more: String = "") -> String {
        #"{"applications":{"versions__delta":"1","apps__hashcode":"UP_1_"\#(more),"application":\#(application)}}"#
    }

    @Test(
        "Single objects, lists, empty lists and XML are accepted",
        arguments: [
            (list(#"{"name":"WEB","instance":\#(instance("1"))}"#), ["WEB/1"]),
            (list(#"[{"name":"WEB","instance":[\#(instance("1")),\#(instance("2"))]}]"#), ["WEB/1", "WEB/2"]),
            (list("[]"), []), (list("null"), []), (#"{"applications":{}}"#, []),
            (
                """
                <?xml version="1.0"?><applications><versions__delta>1</versions__delta>
                <apps__hashcode>UP_1_</apps__hashcode><application><name>WEB</name><instance>
                <instanceId>1</instanceId><hostName>h1.example</hostName><app>WEB</app><ipAddr>10.0.0.1</ipAddr>
                <status>UP</status><port enabled="true">80</port></instance></application></applications>
                """, ["WEB/1"]
            ),
        ])
    func forms(text: String, names: [String]) throws {
        let list = try ApplicationList(parsing: Array(text.utf8))
        #expect(list.instances.map(\.name) == names)
        guard !names.isEmpty else { return }
        let first = try #require(list.instances.first?.registration)
        #expect(first.host.text == "10.0.0.1" && first.port == 80)
        #expect(first.instance?.endpoint == "h1.example:80" && first.instance?.id == "WEB:1")
        #expect(list.hash == "UP_1_" && list.hasChanges)
    }

    @Test(
        "An invalid application list is rejected with a reason",
        arguments: [
            ("", "returned invalid JSON"), ("{", "returned invalid JSON"), ("[]", "did not return a Eureka"),
            (#"{"applications":[]}"#, "did not return a Eureka"), ("<a/>", "did not return a Eureka"),
            ("<applications>", "returned invalid XML"),
        ])
    func faults(text: String, reason: String) {
        let fault = #expect(throws: ApplicationList.ParseError.self) { try ApplicationList(parsing: Array(text.utf8)) }
        #expect(fault?.reason.hasPrefix(reason) == true, "\(fault?.reason ?? "")")
    }

    @Test("Invalid instances are reported, and mirrored ones are skipped silently")
    func leftOut() throws {
        let broken = #"{"instanceId":"3","app":"WEB","hostName":"x"}"#
        let mirrored = Self.instance("2", #","metadata":{"regdns-mirror":"eureka"}"#)
        let text = Self.list(#"{"name":"WEB","instance":[\#(Self.instance("1")),\#(mirrored),\#(broken)]}"#)
        let instances = try ApplicationList(parsing: Array(text.utf8)).instances
        #expect(instances.map { $0.registration != nil } == [true, false, false])
        #expect(instances[1].problem == nil)
        #expect(instances[2].problem == "skipped WEB/3: ipAddr: missing or empty")
        #expect(ApplicationList.hash(of: instances) == "UP_3_")
    }

    @Test("A server without deltas is recognized by its hash code or version")
    func changes() throws {
        func has(_ text: String) throws -> Bool { try ApplicationList(parsing: Array(text.utf8)).hasChanges }
        #expect(try has(Self.list("[]")))
        #expect(try has(#"{"applications":{"versions__delta":"1","apps__hashcode":""}}"#))
        #expect(try !has(#"{"applications":{"versions__delta":"-1","apps__hashcode":"UP_1_"}}"#))
        #expect(try !has(#"{"applications":{"versions__delta":"1"}}"#))
    }

    @Test("The parser reads regdns's own list in JSON and XML")
    func roundTrip() async throws {
        let fixture = try EurekaFixture()
        try await fixture.register("WEB", "i1")
        try await fixture.register("WEB", "i2")
        _ = await fixture.send(.put, "/eureka/apps/WEB/i2/status?value=OUT_OF_SERVICE")
        for accept in ["application/json", "application/xml"] {
            let response = await fixture.send(.get, "/eureka/apps", headers: [.accept: accept])
            let list = try ApplicationList(parsing: response.bytes)
            #expect(list.hash == ApplicationList.hash(of: list.instances))
            #expect(
                list.instances.compactMap { $0.registration?.instance?.status }.sorted() == ["OUT_OF_SERVICE", "UP"])
        }
    }
}
