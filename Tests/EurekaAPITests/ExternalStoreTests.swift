import RegdnsTestKit
import RegistryStore
import Testing

@testable import EurekaAPI
@testable import HTTPServer

/// The Eureka API on a registry that mirrors an external store.
struct ExternalStoreTests {
    /// Returns a store with an instance that has not reached the mirror yet.
    private static func ahead(_ registry: Registry, instance: String) -> FakeExternalStore {
        FakeExternalStore(registry, refusal: { _ in nil }) { (registry, namespace, id) throws(RegistryError) in
            guard id == instance else { return }
            let attributes = InstanceAttributes(
                service: String(id.prefix { $0 != ":" }), id: id, tags: [], status: "UP", endpointType: "tcp",
                endpoint: "h:1", metadata: nil, extra: nil, origin: EurekaInstance.origin)
            let registration = Registration(host: .ipv4(0x0a00_0001), port: 1, instance: attributes)
            let key = registry.layout.primaryKey(service: attributes.service, id: id)
            try registry.apply([
                .put(
                    namespace: namespace, key: key, value: .registration(registration), lease: .own(milliseconds: 9000))
            ])
        }
    }

    @Test("Requests return 503 until the store has been read")
    func unread() async throws {
        let fixture = try EurekaFixture { FakeExternalStore($0, hasContent: false) }
        for prefix in ["/eureka", "/api/eureka/default/v2"] {
            for (method, path) in [
                (RequestMethod.get, "/apps"), (.get, "/apps/WEB"), (.get, "/apps/WEB/i1"), (.get, "/vips/a"),
                (.get, "/instances/i1"), (.put, "/apps/WEB/i1"), (.delete, "/apps/WEB/i1"),
            ] {
                let response = await fixture.send(method, prefix + path)
                #expect(response.status == .serviceUnavailable, "\(method) \(prefix)\(path)")
                #expect(response.headers[.retryAfter] == "1")
            }
        }
        #expect(await fixture.send(.get, "/eureka/apps/delta").status == .serviceUnavailable)
    }

    @Test("An instance that another node has just registered is found", arguments: ["WEB:i1", "web:i1"])
    func ahead(id: String) async throws {
        for (method, path) in [
            (RequestMethod.get, "/apps/WEB/i1"), (.put, "/apps/WEB/i1"), (.delete, "/apps/WEB/i1"),
            (.put, "/apps/WEB/i1/status?value=DOWN"), (.put, "/apps/WEB/i1/metadata?a=1"),
        ] {
            let fixture = try EurekaFixture { Self.ahead($0, instance: id) }
            #expect(await fixture.send(method, "/eureka" + path).status == .ok, "\(method) \(path)")
            #expect(await fixture.send(method, "/eureka/apps/WEB/i2").status == .notFound, "\(method)")
        }
        let fixture = try EurekaFixture { Self.ahead($0, instance: id) }
        let app = String(id.prefix { $0 != ":" })
        #expect(await fixture.send(.put, "/api/eureka/default/v2/apps/\(app)/i1").status == .ok)
    }
}
