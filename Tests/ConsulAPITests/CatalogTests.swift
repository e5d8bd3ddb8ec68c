import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport
@testable import ConsulAPI
@testable import HTTPServer

@Suite("Catalog and keys", .timeLimit(.minutes(1)))
struct CatalogTests {
    @Test("A Consul registration round-trips and is visible in the HTTP API")
    func whole() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(
            #"""
            {"ID":"a:1","Name":"web","Tags":["blue"],"Address":"2001:db8::1","Port":80,"Meta":{"a_b":"c"},
            "EnableTagOverride":true,"Weights":{"Passing":7,"Warning":0},
            "TaggedAddresses":{"lan":{"Address":"10.1.0.1","Port":81}}}
            """#)
        let service = try await fixture.json("/v1/agent/service/a:1")
        #expect(service.at("Meta a_b")?.stringValue == "c")
        #expect(service.at("TaggedAddresses lan Port")?.int64Value == 81)
        #expect(service.at("Weights") == .object([("Passing", .number("7")), ("Warning", .number("0"))]))
        #expect(service.at("EnableTagOverride") == .bool(true))
        let entry = try #require(fixture.registry.instances(namespace: .default).first)
        #expect(entry.registration?.host == .ipv6(0x2001_0db8_0000_0000, 1))
        #expect(entry.registration?.weight == 7)
        let instances = try await fixture.json("/api/v1/instances").member("instances")
        #expect(instances?.at("0 endpoint value")?.stringValue == "[2001:db8::1]:80")
        #expect(instances?.at("0 id")?.stringValue == "n1:a:1")
    }

    @Test("Instances from other APIs appear on a node named after their host, with their status")
    func others() async throws {
        let fixture = try ConsulFixture()
        let body = #"{"service_name":"db","endpoint":{"type":"tcp","value":"10.2.0.1:5432"},"status":"STARTING"}"#
        let response = await fixture.send(
            .post, "/api/v1/instances", body, headers: [.contentType: "application/json"])
        #expect(response.status == .created, "\(response.text)")
        let listed = try await fixture.json("/v1/catalog/service/db")
        #expect(listed.at("0 Node")?.stringValue == "10.2.0.1")
        #expect(listed.at("0 ServicePort")?.int64Value == 5432)
        #expect(listed.at("0 ServiceAddress")?.stringValue == "10.2.0.1")
        #expect(try await fixture.json("/v1/health/service/db").at("0 Checks 0 Status")?.stringValue == "critical")
        #expect(try await fixture.json("/v1/health/service/db?passing").count == 0)
        #expect(try await fixture.json("/v1/agent/services") == .object([]))
        #expect(try await fixture.json("/v1/catalog/node/10.2.0.1").at("Node Address")?.stringValue == "10.2.0.1")
    }

    @Test("Service and node lookups ignore case, and lists preserve it")
    func letterCase() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(#"{"Name":"Web","ID":"1"}"#)
        try await fixture.register(#"{"Name":"web","ID":"2"}"#)
        try await fixture.put(
            "/v1/catalog/register", #"{"Node":"Far","Address":"10.1.0.1","Service":{"Service":"WEB"}}"#)
        for name in ["web", "Web", "wEB"] {
            #expect(try await fixture.json("/v1/health/service/\(name)").count == 3)
            #expect(try await fixture.json("/v1/catalog/service/\(name)").count == 3)
        }
        let names = ["WEB", "Web", "consul", "web"]
        #expect(try await fixture.json("/v1/catalog/services") == .object(names.map { ($0, .array([])) }))
        #expect(try await fixture.json("/v1/catalog/node/FAR").at("Services WEB Service")?.stringValue == "WEB")
        #expect(try await fixture.json("/v1/catalog/node/N1").at("Services 1 Service")?.stringValue == "Web")
        let list = try await fixture.json("/v1/catalog/node-services/far")
        #expect(list.at("Node Address")?.stringValue == "10.1.0.1" && list.at("Services 0 Service") == .string("WEB"))
        let none = await fixture.send(.get, "/v1/catalog/node-services/none")
        #expect(none.text == #"{"Node":null,"Services":null}"#)
        let exact = await fixture.send(.get, "/api/v1/services/wEB")
        #expect(exact.status == .notFound, "service names are case-sensitive in the HTTP API")
    }

    @Test("Every node has a distinct ID")
    func nodeIDs() async throws {
        let fixture = try ConsulFixture()
        let own = "11111111-2222-3333-4444-555555555555"
        for (node, id) in [("a", ""), ("b", ""), ("c", own)] {
            try await fixture.put(
                "/v1/catalog/register",
                #"{"Node":"\#(node)","Address":"10.1.0.1","ID":"\#(id)","Service":{"Service":"web"}}"#)
        }
        let listed = try await fixture.json("/v1/catalog/service/web")
        let health = try await fixture.json("/v1/health/service/web")
        let ids = (0..<3).compactMap { listed.at("\($0) ID")?.stringValue }
        #expect(Set(ids).count == 3 && ids.last == own && ids.first?.count == 36)
        #expect(ids == (0..<3).compactMap { health.at("\($0) Node ID")?.stringValue })
    }

    @Test(
        "The near parameter sorts by distance, with unknown nodes last",
        arguments: [
            ("", "a far mid n1"), ("_agent", "n1 mid far a"), ("N1", "n1 mid far a"), ("mid", "mid a far n1"),
            ("none", "a far mid n1"),
        ])
    func near(near: String, order: String) async throws {
        let fixture = try ConsulFixture()
        for node in ["far", "a", "mid", "n1"] {
            try await fixture.put(
                "/v1/catalog/register", #"{"Node":"\#(node)","Address":"10.1.0.1","Service":{"Service":"web"}}"#)
        }
        for (path, field) in [
            ("health/service/web", "Node Node"), ("catalog/service/web", "Node"), ("catalog/nodes", "Node"),
        ] {
            let index = try await fixture.index("/v1/\(path)")
            let list = try await fixture.json("/v1/\(path)?near=\(near)")
            #expect((0..<4).compactMap { list.at("\($0) \(field)")?.stringValue }.joined(separator: " ") == order)
            #expect(try await fixture.index("/v1/\(path)?near=\(near)") == index, "sorting does not change the index")
        }
    }

    @Test("An SSDP device is a node, and its service's ID is the service name")
    func devices() async throws {
        let fixture = try ConsulFixture()
        let (name, id) = ("RackHD-service:api:2.0", NodeServiceID(node: "11:22-33", id: "RackHD-service:api:2.0").text)
        let device = InstanceAttributes(
            service: name, id: id, endpointType: "tcp", endpoint: "10.7.0.1:9090", metadata: Array(#"{"a":"b"}"#.utf8),
            origin: SourceOrigin(source: "ssdp", witnesses: ["n1"]).text)
        let key = fixture.registry.layout.primaryKey(service: name, id: id)
        try fixture.registry.apply([
            .put(
                namespace: .default, key: key,
                value: .registration(Registration(host: .ipv4(0x0a07_0001), port: 9090, instance: device)),
                lease: .permanent)
        ])
        let listed = try await fixture.json("/v1/catalog/service/RackHD-service:api:2.0")
        for (member, value) in [
            ("Node", "11:22-33"), ("Address", "10.7.0.1"), ("ServiceID", name), ("ServiceName", name),
            ("ServiceAddress", "10.7.0.1"),
        ] {
            #expect(listed.at("0 \(member)")?.stringValue == value, "\(member)")
        }
        #expect(listed.at("0 ServiceMeta a")?.stringValue == "b")
        let node = try await fixture.json("/v1/catalog/node/11:22-33")
        #expect(node.at("Node Address")?.stringValue == "10.7.0.1")
        #expect(node.at("Services")?.member(name)?.member("ID")?.stringValue == name)
        let health = try await fixture.json("/v1/health/service/RackHD-service:api:2.0?passing")
        #expect(health.at("0 Node Node")?.stringValue == "11:22-33")
        #expect(health.at("0 Service ID")?.stringValue == name)
        #expect(try await fixture.json("/v1/agent/services") == .object([]))
    }

    @Test("A critical node check removes the node's services from the DNS")
    func nodeChecks() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(#"{"Name":"web"}"#)
        func isAnswered() -> Bool { fixture.registry.instances(namespace: .default).allSatisfy(\.isAnswered) }
        #expect(isAnswered())
        try await fixture.put("/v1/agent/maintenance?enable=true&reason=disk")
        #expect(!isAnswered())
        try await fixture.register(#"{"Name":"late"}"#)
        #expect(try await fixture.json("/v1/health/service/late?passing").count == 0)
        #expect(try await fixture.json("/v1/agent/checks").at("_node_maintenance Notes")?.stringValue == "disk")
        try await fixture.put("/v1/agent/maintenance?enable=false")
        #expect(isAnswered())
        #expect(try await fixture.json("/v1/health/service/late?passing").count == 1)
    }

    @Test(
        "Filter expressions select instances, and invalid ones return 500 as in Consul",
        arguments: [
            (#"Service.Meta.v == "2""#, 1), (#"Service.Meta["v"] == 1"#, 1), (#""a" in Service.Tags"#, 1),
            (#"a not in Service.Tags and Service.Port != 3"#, 1),
            (#"Service.Tags contains "b" or Service.Port == 1"#, 2),
            ("not (Service.Meta is empty)", 2), ("Service.Tags is not empty", 2), ("Service.None == x", nil),
            ("Service.Port", nil), ("(Service.Port == 1", nil), (#"Service.Port == "1"#, nil), ("==", nil),
            (String(repeating: "(", count: 9999), nil),
        ] as [(String, Int?)])
    func filters(filter: String, count: Int?) async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(#"{"ID":"1","Name":"web","Port":1,"Tags":["a"],"Meta":{"v":"1"}}"#)
        try await fixture.register(#"{"ID":"2","Name":"web","Port":2,"Tags":["b"],"Meta":{"v":"2"}}"#)
        let query = URLText.encodePathSegment(filter)
        let response = await fixture.send(.get, "/v1/health/service/web?filter=\(query)")
        #expect(response.status == (count == nil ? .internalServerError : .ok), "\(response.text)")
        if let count { #expect(try JSONValue.parse(response.bytes).count == count) }
    }

    @Test("A token in X-Consul-Token, Authorization or the query selects the namespace")
    func tokens() async throws {
        let fixture = try ConsulFixture(authenticator: TrustingAuthenticator(), requiresTokens: true)
        let token = HeaderName("X-Consul-Token")
        _ = await fixture.send(.put, "/v1/agent/service/register", #"{"Name":"web"}"#, headers: [token: "blue"])
        for (headers, query, count) in [
            ([token: "blue"], "", 1), ([.authorization: "Bearer blue"], "", 1), ([:], "?token=blue", 1),
            ([token: "red"], "", 0),
        ] as [(HTTPFields, String, Int)] {
            let response = await fixture.send(.get, "/v1/catalog/service/web\(query)", headers: headers)
            #expect(try JSONValue.parse(response.bytes).count == count)
        }
        let refused = await fixture.send(.get, "/v1/catalog/service/web")
        #expect(refused.status == .forbidden)
        #expect(refused.text.hasPrefix("Permission denied"))
    }

    @Test("KV values are stored as etcd keys, and only one check-and-set wins")
    func keys() async throws {
        let fixture = try ConsulFixture()
        try await fixture.put("/v1/kv/a/b%20c?flags=7", "1")
        let entry = try #require(fixture.registry.entry(namespace: .default, key: Array("/consul/kv/a/b c".utf8)))
        #expect(fixture.registry.value(of: entry) == Array("1".utf8))
        let value = try await fixture.json("/v1/kv/a/b%20c")
        #expect(value.at("0 Flags")?.int64Value == 7)
        let index = try #require(value.at("0 ModifyIndex")?.int64Value)
        #expect(await fixture.send(.put, "/v1/kv/a/b%20c?cas=\(index)", "2").text == "true")
        #expect(await fixture.send(.put, "/v1/kv/a/b%20c?cas=\(index)", "3").text == "false")
        #expect(try await fixture.json("/v1/kv/a/b%20c").at("0 Flags")?.int64Value == 0)
        _ = await fixture.send(.delete, "/v1/kv/?recurse")
        #expect(await fixture.send(.get, "/v1/kv/?keys").status == .notFound)
        #expect(fixture.registry.range(namespace: Namespace("default", .consul), lower: [], upper: nil).totalCount == 0)
    }

    @Test("An expired session releases or deletes its keys", arguments: ["release", "delete"])
    func sessions(behavior: String) async throws {
        let fixture = try ConsulFixture()
        try await fixture.following {
            let made = await fixture.send(.put, "/v1/session/create", #"{"TTL":"10s","Behavior":"\#(behavior)"}"#)
            let id = try #require(JSONValue.parse(made.bytes).member("ID")?.stringValue)
            #expect(await fixture.send(.put, "/v1/kv/lock?acquire=\(id)", "1").text == "true")
            #expect(try await fixture.json("/v1/kv/lock").at("0 Session")?.stringValue == id)
            #expect(await fixture.send(.put, "/v1/kv/lock?acquire=none", "1").status == .internalServerError)
            fixture.clock.advance(milliseconds: 8_000)
            try await fixture.put("/v1/session/renew/\(id)")
            // A session lasts for twice its TTL.
            fixture.clock.advance(milliseconds: 19_000)
            _ = fixture.registry.expireDue()
            #expect(try await fixture.json("/v1/kv/lock").at("0 Session")?.stringValue == id)
            fixture.clock.advance(milliseconds: 2_000)
            _ = fixture.registry.expireDue()
            try await fixture.until {
                let response = await fixture.send(.get, "/v1/kv/lock")
                if behavior == "delete" { return response.status == .notFound }
                return try JSONValue.parse(response.bytes).at("0 Session") == nil
            }
        }
    }
}
