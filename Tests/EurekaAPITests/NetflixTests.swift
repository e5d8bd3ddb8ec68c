import JSON
import RegdnsTestKit
import RegistryStore
import Testing
import XML

@testable import EurekaAPI
@testable import HTTPServer

/// The routes that imitate Netflix's server.
struct NetflixTests {
    @Test("An instance round-trips, as XML unless JSON is requested", arguments: ["/eureka", "/eureka/v2"])
    func forms(prefix: String) async throws {
        let fixture = try EurekaFixture()
        try await fixture.register(
            "web", "i1", #","countryId":1,"metadata":{"a_b":"1","$x":"<2>"},"homePageUrl":"http://h1/""#, at: prefix)
        let xml = await fixture.send(.get, "\(prefix)/apps/WEB/i1")
        #expect(xml.headers[.contentType] == "application/xml; charset=utf-8")
        let instance = try XMLReader.parse(xml.bytes)
        let texts = Dictionary(uniqueKeysWithValues: instance.children.map { ($0.name, $0.text) })
        #expect(instance.name == "instance")
        #expect(texts["instanceId"] == "i1")
        #expect(texts["app"] == "WEB")
        #expect(texts["status"] == "UP")
        #expect(texts["overriddenstatus"] == "UNKNOWN")
        #expect(texts["actionType"] == "ADDED")
        #expect(texts["homePageUrl"] == "http://h1/")
        #expect(texts["port"] == "8080")
        let metadata = instance.children.first { $0.name == "metadata" }
        #expect(metadata?.children.map(\.name) == ["a__b", "_-x"])
        #expect(metadata?.children.map(\.text) == ["1", "<2>"])
        let json = try await fixture.json("\(prefix)/apps/web/i1")
        #expect(json.at("instance.port.$")?.int64Value == 8080)
        #expect(json.at("instance.port.@enabled")?.stringValue == "true")
        #expect(json.at("instance.metadata.$x")?.stringValue == "<2>")
        let registered = 1_700_001_000_000 as Int64
        #expect(json.at("instance.leaseInfo.registrationTimestamp")?.int64Value == registered)
        #expect(json.at("instance.leaseInfo.durationInSecs")?.int64Value == 90)
    }

    @Test(
        "Registrations are accepted in all forms that clients send",
        arguments: [
            #"{"instance":[{"hostName":"h","ipAddr":"10.0.0.1","port":[{"$":"80","@enabled":true}]}]}"#,
            #"{"instance":{"hostName":["h"],"ipAddr":"10.0.0.1","port":80,"app":"WEB"}}"#,
            #"{"instance":{"HOSTNAME":"h","ipaddr":"10.0.0.1","port":{"$":80}}}"#,
            "<instance><hostName>h</hostName><ipAddr>10.0.0.1</ipAddr><port enabled=\"true\">80</port></instance>",
            "\u{feff}<instance><hostName>h</hostName><ipAddr>10.0.0.1</ipAddr><port>80</port><metadata/></instance>",
        ])
    func bodies(body: String) async throws {
        let fixture = try EurekaFixture()
        let type = body.contains("<") ? "application/xml" : "application/json"
        let response = await fixture.send(.post, "/eureka/apps/web", body, headers: [.contentType: type])
        #expect(response.status == .noContent, "\(response.text)")
        let view = try #require(try await fixture.instance("WEB", "h"))
        #expect(view.at("port.$")?.int64Value == 80)
        #expect(view.at("port.@enabled")?.stringValue == "true")
        let entry = try #require(fixture.registry.instances(namespace: .default).first)
        #expect(entry.registration?.host == .ipv4(0x0a00_0001))
        #expect(entry.registration?.port == 80)
        #expect(entry.isAnswered)
    }

    @Test(
        "An invalid registration is rejected with a reason",
        arguments: [
            ("{}", "instance: missing or not an object"), (#"{"instance":1}"#, "instance: missing or not an object"),
            ("{", "body at byte 1"),
            ("<a/>", "instance: missing or not an object"), ("<instance>", "body at byte 10: <instance> is not closed"),
            ("<!DOCTYPE a><instance/>", "document type declarations"),
            (#"{"instance":{"ipAddr":"1"}}"#, "hostName: missing or empty"),
            (
                #"{"instance":{"hostName":"h","ipAddr":"1","app":"other"}}"#,
                "does not match the application in the path,"
            ),
            (#"{"instance":{"hostName":{},"ipAddr":"1"}}"#, "hostName: expected a string, got {}"),
            (#"{"instance":{"hostName":"h","ipAddr":"1","port":{"$":70000}}}"#, "port.$: expected an integer"),
            (#"{"instance":{"hostName":"h","ipAddr":"1","port":{"@enabled":"si"}}}"#, "port.@enabled: expected true"),
            (#"{"instance":{"hostName":"h","ipAddr":"1","countryId":"x"}}"#, "countryId: expected an integer"),
            (#"{"instance":{"hostName":"h","ipAddr":"1","metadata":[1]}}"#, "metadata: expected an object"),
            (#"{"instance":{"hostName":"h","ipAddr":"1","dataCenterInfo":{"name":"Foo"}}}"#, "data center \"Foo\""),
        ])
    func refusals(body: String, reason: String) async throws {
        let fixture = try EurekaFixture()
        let response = await fixture.send(.post, "/eureka/apps/web", body)
        #expect(response.status == .badRequest)
        #expect(response.text.contains(reason), "\(response.text)")
        #expect(response.headers[.contentType] == "text/plain; charset=utf-8")
        let type = await fixture.send(.post, "/eureka/apps/web", "x", headers: [.contentType: "text/plain"])
        #expect(type.status == .unsupportedMediaType)
    }

    @Test("A renewal returns 404 without a body when the client must register again")
    func renewing() async throws {
        let fixture = try EurekaFixture()
        let target = "/eureka/apps/WEB/i1"
        let unknown = await fixture.send(.put, target)
        #expect(unknown.status == .notFound)
        // Spring's client would parse a body as an instance.
        #expect(unknown.bytes.isEmpty)
        try await fixture.register("WEB", "i1", #","lastDirtyTimestamp":"1000","leaseInfo":{"durationInSecs":20}"#)
        for (query, status) in [
            ("", 200), ("?status=UP&lastDirtyTimestamp=1000", 200), ("?status=DOWN&lastDirtyTimestamp=999", 200),
            ("?lastDirtyTimestamp=1001", 404), ("?lastDirtyTimestamp=x", 400), ("?lastDirtyTimestamp=", 200),
        ] {
            fixture.clock.advance(milliseconds: 15_000)
            _ = fixture.registry.expireDue()
            #expect(await fixture.send(.put, target + query).status.code == status, "\(query)")
            // A 400 renews nothing. The other requests do, as in Netflix's server.
            if status == 400 { _ = await fixture.send(.put, target) }
        }
        #expect(try await fixture.status("web", "i1") == "UP")
        fixture.clock.advance(milliseconds: 21_000)
        _ = fixture.registry.expireDue()
        #expect(await fixture.send(.put, target).status == .notFound)
        #expect(await fixture.send(.delete, target).status == .notFound)
    }

    @Test("A status override survives re-registration until it is removed")
    func override() async throws {
        let fixture = try EurekaFixture()
        let target = "/eureka/apps/web/i1"
        #expect(await fixture.send(.put, "\(target)/status?value=UP").status == .notFound)
        try await fixture.register("WEB", "i1")
        #expect(await fixture.send(.put, "\(target)/status").status == .badRequest)
        #expect(await fixture.send(.put, "\(target)/status?value=odd").status == .badRequest)
        #expect(await fixture.send(.put, "\(target)/status?value=OUT_OF_SERVICE").status == .ok)
        var view = try #require(try await fixture.instance("WEB", "i1"))
        #expect(view.at("status")?.stringValue == "OUT_OF_SERVICE")
        #expect(view.at("overriddenstatus")?.stringValue == "OUT_OF_SERVICE")
        #expect(view.at("actionType")?.stringValue == "MODIFIED")
        #expect(fixture.registry.instances(namespace: .default).map(\.isAnswered) == [false])
        try await fixture.register("WEB", "i1")
        #expect(try await fixture.status("WEB", "i1") == "OUT_OF_SERVICE")
        // The instance's own DOWN status wins over the override.
        try await fixture.register("WEB", "i1", #","status":"DOWN""#)
        #expect(try await fixture.status("WEB", "i1") == "DOWN")
        try await fixture.register("WEB", "i1", #","status":"UP""#)
        #expect(await fixture.send(.delete, "\(target)/status?value=UP").status == .ok)
        view = try #require(try await fixture.instance("WEB", "i1"))
        #expect(view.at("status")?.stringValue == "UP")
        #expect(view.at("overriddenstatus")?.stringValue == "UNKNOWN")
        // Without a value, the next renewal makes the client register again.
        _ = await fixture.send(.put, "\(target)/status?value=OUT_OF_SERVICE")
        #expect(await fixture.send(.delete, "\(target)/status").status == .ok)
        #expect(try await fixture.status("WEB", "i1") == "UNKNOWN")
        #expect(await fixture.send(.put, target).status == .notFound)
        try await fixture.register("WEB", "i1")
        #expect(try await fixture.status("WEB", "i1") == "UP")
        #expect(fixture.registry.instances(namespace: .default).map(\.isAnswered) == [true])
    }

    @Test("An out-of-service instance must still renew its lease")
    func leaseOfOverridden() async throws {
        let fixture = try EurekaFixture()
        try await fixture.register("WEB", "i1")
        _ = await fixture.send(.put, "/eureka/apps/WEB/i1/status?value=OUT_OF_SERVICE")
        fixture.clock.advance(milliseconds: 91_000)
        _ = fixture.registry.expireDue()
        #expect(try await fixture.instance("WEB", "i1") == nil)
    }

    @Test("Query parameters update the metadata and tags")
    func metadata() async throws {
        let fixture = try EurekaFixture()
        try await fixture.register("WEB", "i1", #","metadata":{"a":"1","b":"2"}"#)
        let response = await fixture.send(.put, "/eureka/apps/WEB/i1/metadata?b=3&c=%C3%A9+x&amalgam8.tags=v1,v2")
        #expect(response.status == .ok)
        let view = try #require(try await fixture.instance("WEB", "i1"))
        #expect(["a", "b", "c"].map { view.at("metadata.\($0)")?.stringValue } == ["1", "3", "é x"])
        #expect(fixture.registry.instances(namespace: .default).first?.instance?.tags == ["v1", "v2"])
        #expect(await fixture.send(.put, "/eureka/apps/WEB/i2/metadata?a=1").status == .notFound)
    }

    @Test("A trailing slash is ignored", arguments: ["/eureka", "/eureka/v2"])
    func trailingSlash(prefix: String) async throws {
        let fixture = try EurekaFixture()
        try await fixture.register("WEB", "i1")
        for path in ["apps/WEB/", "apps/WEB/i1/", "apps/delta/", "instances/i1/"] {
            #expect(await fixture.send(.get, "\(prefix)/\(path)").status == .ok, "\(path)")
        }
        #expect(await fixture.send(.put, "\(prefix)/apps/WEB/i1/").status == .ok)
        #expect(await fixture.send(.delete, "\(prefix)/apps/WEB/i1/").status == .ok)
        #expect(await fixture.send(.get, "\(prefix)/apps/WEB/").status == .notFound)
    }

    @Test("Application names and VIP addresses are case-insensitive")
    func lists() async throws {
        let fixture = try EurekaFixture()
        var all = try await fixture.json("/eureka/apps?regions=eu,us")
        #expect(all.at("applications.application")?.arrayValue?.isEmpty == true)
        try await fixture.register("web", "i1")
        try await fixture.register("WEB", "i2", #","status":"DOWN","secureVipAddress":"s""#)
        try await fixture.register("db", "i1", #","status":"DOWN""#)
        // The same instance with the application in another case is not duplicated.
        try await fixture.register("Web", "i1")
        all = try await fixture.json("/eureka/apps/")
        let names = all.at("applications.application")?.arrayValue?.compactMap { $0.member("name")?.stringValue }
        #expect(names?.sorted() == ["DB", "WEB"])
        #expect(all.at("applications.apps__hashcode")?.stringValue == "DOWN_2_UP_1_")
        let web = try await fixture.json("/eureka/apps/wEb")
        #expect(web.at("application.instance")?.arrayValue?.count == 2)
        for (target, count) in [
            ("vips/VIP2", 2), ("vips/vip1", 2), ("svips/s", 1), ("vips/none", 0), ("svips/vip1", 0),
        ] {
            let list = try await fixture.json("/eureka/" + target)
            #expect(list.at("applications.application")?.arrayValue?.count == count, "\(target)")
        }
        for target in ["apps/none", "instances/none", "apps/db/i2"] {
            #expect(await fixture.send(.get, "/eureka/" + target).status == .notFound, "\(target)")
        }
        #expect(try await fixture.json("/eureka/instances/i2").at("instance.app")?.stringValue == "WEB")
        #expect(await fixture.send(.delete, "/eureka/apps/WEB/i1").status == .ok)
        #expect(try await fixture.instance("web", "i1") == nil)
    }

    @Test("The list is valid XML whatever metadata keys clients use")
    func foreignNames() async throws {
        let fixture = try EurekaFixture()
        let odd = #"{"a":{"@x y<":"1","@k":"2","@k":"3","@":"4","@b:c":"5"},"@class":"d","@class":"e","leaseInfo":"6"}"#
        try await fixture.register("WEB", "i1", #","metadata":\#(odd)"#)
        let location = #"{"instanceId":"i2","hostName":"h","ipAddr":"10.0.0.1","dataCenterInfo":{"metadata":\#(odd)}}"#
        #expect(await fixture.send(.post, "/eureka/apps/WEB", #"{"instance":\#(location)}"#).status == .noContent)
        let native =
            #"{"service_name":"web","instance_id":"n1","metadata":\#(odd),"endpoint":{"type":"tcp","value":"h:1"}}"#
        #expect(await fixture.send(.post, "/api/v1/instances", native).status == .created)
        for path in ["/eureka/apps", "/eureka/apps/delta", "/api/eureka/default/v2/apps"] {
            let response = await fixture.send(.get, path, headers: [.accept: "application/xml"])
            let list = try XMLReader.parse(response.bytes)
            let instances = list.children.flatMap(\.children).filter { $0.name == "instance" }
            #expect(instances.count == 3, "\(path)")
            guard path.hasPrefix("/eureka") else { continue }
            // Java clients load the named class and fail if it does not exist.
            let metadata = instances.flatMap(\.children).filter { $0.name == "metadata" }
            #expect(metadata.flatMap(\.attributes).map(\.value) == ["java.util.Collections$EmptyMap"], "\(path)")
        }
    }

    @Test("XML indentation is ignored, and metadata keys do not imply a type")
    func indented() async throws {
        let fixture = try EurekaFixture()
        for (metadata, expected) in [
            ("\n  ", [:]), ("\n <leaseInfo>5</leaseInfo>\n <a>b</a>\n", ["leaseInfo": "5", "a": "b"]),
        ] as [(String, [String: String])] {
            let body =
                "<instance>\n <hostName>h</hostName>\n <ipAddr>10.0.0.1</ipAddr>\n <metadata>\(metadata)</metadata>\n"
                + "</instance>"
            let response = await fixture.send(
                .post, "/eureka/apps/web", body, headers: [.contentType: "application/xml"])
            #expect(response.status == .noContent, "\(response.text)")
            let stored = try #require(fixture.registry.instances(namespace: .default).first?.instance?.metadata)
            var members: [(String, JSONValue)] = []
            if case .object(let found) = try JSONValue.parse(stored) { members = found }
            #expect(members.map(\.0).sorted() == expected.keys.sorted())
            for (name, text) in members { #expect(text.stringValue == expected[name]) }
        }
    }

    @Test(
        "A status override in a registration applies only if it is a known status",
        arguments: [
            ("out_of_service", "OUT_OF_SERVICE"), ("odd", "UP"), ("UNKNOWN", "UP"),
        ])
    func ownOverride(text: String, status: String) async throws {
        let fixture = try EurekaFixture()
        try await fixture.register("WEB", "i1", #","overriddenstatus":"\#(text)""#)
        let entry = try #require(fixture.registry.instances(namespace: .default).first)
        #expect(entry.instance?.status == status)
        #expect(entry.isAnswered == (status == "UP"))
    }

    @Test("Basic credentials are accepted when authentication is off")
    func credentials() async throws {
        let fixture = try EurekaFixture()
        for (field, status) in [("Basic dTpw", 200), ("Bearer default", 200), ("Bearer x", 401), ("Digest x", 401)] {
            let response = await fixture.send(.get, "/eureka/apps", headers: [.authorization: field])
            #expect(response.status.code == status, "\(field)")
        }
    }
}
