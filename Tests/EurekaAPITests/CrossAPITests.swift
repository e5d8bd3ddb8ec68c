import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport
@testable import EurekaAPI
@testable import HTTPServer

/// Instances are shared between the Eureka API and the other APIs.
struct CrossAPITests {
    @Test("An instance from the HTTP API has an address, a port and a VIP address in Eureka")
    func native() async throws {
        let fixture = try EurekaFixture()
        for (value, type, host, port, secure) in [
            ("10.0.0.1:80", "tcp", "10.0.0.1", "true", "false"),
            ("https://10.0.0.2", "https", "10.0.0.2", "false", "true"),
            ("db.example:5432", "tcp", "db.example", "true", "false"),
            ("odd value", "user", "odd value", "false", "false"),
        ] {
            let body =
                #"{"service_name":"web","instance_id":"n1","metadata":{"a":[1]},"#
                + #""endpoint":{"type":"\#(type)","value":"\#(value)"}}"#
            #expect(await fixture.send(.post, "/api/v1/instances", body).status == .created)
            let view = try #require(try await fixture.instance("WEB", "n1"), "\(value)")
            #expect(view.at("hostName")?.stringValue == host)
            #expect(view.at("ipAddr")?.stringValue == host)
            #expect(view.at("port.@enabled")?.stringValue == port, "\(value)")
            #expect(view.at("securePort.@enabled")?.stringValue == secure, "\(value)")
            #expect(view.at("metadata.a")?.stringValue == "[1]")
            let vip = try await fixture.json("/eureka/vips/web")
            #expect(vip.at("applications.application.0.name")?.stringValue == "WEB")
        }
        #expect(try await fixture.json("/eureka/apps/web").at("application.instance")?.arrayValue?.count == 1)
        // Eureka clients can renew it, take it out of service and restore it.
        #expect(await fixture.send(.put, "/eureka/apps/WEB/n1?lastDirtyTimestamp=5").status == .ok)
        #expect(await fixture.send(.put, "/eureka/apps/WEB/n1/status?value=OUT_OF_SERVICE").status == .ok)
        #expect(fixture.registry.instances(namespace: .default).map(\.isAnswered) == [false])
        #expect(await fixture.send(.delete, "/eureka/apps/WEB/n1/status").status == .ok)
        let entry = try #require(fixture.registry.entry(namespace: .default, id: "n1"))
        #expect(entry.instance?.status == "UP")
        #expect(entry.instance?.origin == "amalgam8")
        #expect(entry.instance?.endpoint == "odd value")
    }

    @Test("An application joins an existing service with the same name in lower case")
    func joining() async throws {
        let fixture = try EurekaFixture()
        func services() -> [String] { fixture.registry.serviceNames(namespace: .default) }
        try await fixture.register("WEB", "i1")
        _ = await fixture.send(.put, "/eureka/apps/WEB/i1/status?value=OUT_OF_SERVICE")
        #expect(await fixture.send(.put, "/eureka/apps/WEB/i1").status == .ok)
        let native = #"{"service_name":"web","endpoint":{"type":"tcp","value":"10.0.0.1:80"}}"#
        #expect(await fixture.send(.post, "/api/v1/instances", native).status == .created)
        #expect(services() == ["WEB", "web"])
        // The 404 makes the client register again.
        #expect(await fixture.send(.put, "/eureka/apps/WEB/i1").status == .notFound)
        try await fixture.register("WEB", "i1")
        #expect(services() == ["web"])
        #expect(await fixture.send(.put, "/eureka/apps/WEB/i1").status == .ok)
        #expect(try await fixture.status("WEB", "i1") == "OUT_OF_SERVICE")
        let changes = try await fixture.json("/eureka/apps/delta").at("applications.application")?.arrayValue
        #expect(changes?.count == 1)
        let instances = changes?.first?.member("instance")?.arrayValue ?? []
        #expect(instances.map { $0.member("actionType")?.stringValue } == ["ADDED", "ADDED"])
        #expect(await fixture.send(.delete, "/eureka/apps/WEB/i1").status == .ok)
    }

    @Test("A SkyDNS value can be read, renewed and deleted, but not changed")
    func etcd() async throws {
        let fixture = try EurekaFixture()
        try fixture.registry.apply([
            .put(
                namespace: .default, key: Array("/skydns/local/skydns/east/db".utf8),
                value: .bytes(Array(#"{"host":"10.0.0.9","port":5432}"#.utf8)), lease: .permanent)
        ])
        let list = try await fixture.json("/eureka/apps/east")
        let id = try #require(list.at("application.instance.0.instanceId")?.stringValue)
        #expect(list.at("application.instance.0.ipAddr")?.stringValue == "10.0.0.9")
        #expect(list.at("application.instance.0.port.$")?.int64Value == 5432)
        #expect(await fixture.send(.put, "/eureka/apps/EAST/\(id)").status == .ok)
        let refused = await fixture.send(.put, "/eureka/apps/EAST/\(id)/status?value=DOWN")
        #expect(refused.status == .conflict)
        #expect(refused.text.contains("written through the etcd API"))
        #expect(await fixture.send(.delete, "/eureka/apps/EAST/\(id)").status == .ok)
        #expect(fixture.registry.instances(namespace: .default).isEmpty)
    }

    @Test("A Eureka instance survives a round trip through its etcd value")
    func form() async throws {
        let fixture = try EurekaFixture()
        try await fixture.register("web", "i1", #","metadata":{"amalgam8.tags":"v1"},"asgName":"g""#)
        let entry = try #require(fixture.registry.instances(namespace: .default).first)
        #expect(entry.key == Array("/skydns/local/skydns/web/web:i1".utf8))
        // Append a space so that the value differs and must be parsed.
        let bytes = SkyDNSMessage.encode(try #require(entry.registration)) + [0x20]
        try fixture.registry.apply([.put(namespace: .default, key: entry.key, value: .bytes(bytes), lease: .keep)])
        let view = try #require(try await fixture.instance("WEB", "i1"))
        #expect(view.at("asgName")?.stringValue == "g")
        #expect(view.at("vipAddress")?.stringValue == "vip1,vip2")
        #expect(fixture.registry.instances(namespace: .default).first?.identity?.tags == ["v1"])
    }

    @Test(
        "The endpoint is hostName and port, and the instance resolves to ipAddr",
        arguments: [
            ("h1", "10.1.0.2", "h1:8080", ServiceHost.ipv4(0x0a01_0002)),
            ("2001:db8::1", "2001:db8::1", "[2001:db8::1]:8080", .ipv6(0x2001_0db8_0000_0000, 1)),
            ("h1.example", "none", "h1.example:8080", .name("h1.example")), ("no host", "1", "no host:8080", .none),
        ])
    func endpoint(name: String, address: String, endpoint: String, host: ServiceHost) async throws {
        let fixture = try EurekaFixture()
        let body = #"{"instance":{"hostName":"\#(name)","ipAddr":"\#(address)","port":8080}}"#
        #expect(await fixture.send(.post, "/eureka/apps/web", body).status == .noContent)
        let registration = try #require(fixture.registry.instances(namespace: .default).first?.registration)
        #expect(registration.instance?.endpoint == endpoint)
        #expect(registration.host == host)
        #expect(registration.port == 8080)
    }

    @Test("Both dialects renew, change and cancel the same instance")
    func dialects() async throws {
        let fixture = try EurekaFixture()
        let amalgam8 = "/api/eureka/default/v2"
        try await fixture.register("Web", "i1", #","metadata":{}"#, at: amalgam8)
        #expect(await fixture.send(.put, "/eureka/apps/WEB/i1").status == .ok)
        #expect(await fixture.send(.put, "\(amalgam8)/apps/Web/i1").status == .ok)
        #expect(await fixture.send(.put, "\(amalgam8)/apps/WEB/i1").status == .gone)
        #expect(await fixture.send(.put, "\(amalgam8)/apps/Web/i1/status?value=OUT_OF_SERVICE").status == .ok)
        #expect(try await fixture.status("WEB", "i1") == "OUT_OF_SERVICE")
        // Amalgam8 suspends the lease while out of service, and a change through Netflix's dialect does not resume it.
        _ = await fixture.send(.put, "/eureka/apps/WEB/i1/metadata?a=1")
        fixture.clock.advance(milliseconds: 3_600_000)
        _ = fixture.registry.expireDue()
        #expect(try await fixture.status("WEB", "i1") == "OUT_OF_SERVICE")
        let xml = await fixture.send(.get, "\(amalgam8)/apps/Web/i1", headers: [.accept: "application/xml"])
        #expect(xml.text.contains("<app>Web</app>"))
        #expect(await fixture.send(.delete, "/eureka/apps/WEB/i1").status == .ok)
        #expect(await fixture.send(.delete, "\(amalgam8)/apps/Web/i1").status == .gone)
    }

    /// Treats every token as a namespace name.
    private struct Trusting: Authenticator {
        func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
            if case .token(let token) = credentials, !token.isEmpty { return .now(.namespace(Namespace(token))) }
            return .now(.missing)
        }
    }

    @Test("The token is read from the path unless there is an Authorization header")
    func tokens() async throws {
        let fixture = try EurekaFixture(authenticator: Trusting())
        try await fixture.register("web", "i1", at: "/api/eureka/one/v2")
        #expect(fixture.registry.namespaces() == [Namespace("one")])
        for (path, field, status) in [
            ("one", nil, 200), ("two", nil, 404), ("two", "Bearer one", 200), ("one", "Bearer two", 404),
            ("one", "Basic x", 401), ("", nil, 401), ("", "Bearer one", 200),
        ] as [(String, String?, Int)] {
            let headers: HTTPFields = field.map { [.authorization: $0] } ?? [:]
            let response = await fixture.send(.get, "/api/eureka/\(path)/v2/apps/web/i1", headers: headers)
            #expect(response.status.code == status, "\(path) \(field ?? "")")
        }
    }
}
