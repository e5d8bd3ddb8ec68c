import RegistryStore
import Testing

@testable import EurekaAPI

@Suite("The healthCheckUrl of instances from other APIs")
struct HealthCheckURLTests {
    private func registration(origin: String, extra: String? = nil) -> Registration {
        let instance = InstanceAttributes(
            service: "web", id: "n:web", endpointType: "tcp", endpoint: "", extra: extra.map { Array($0.utf8) },
            origin: origin)
        return Registration(host: ServiceHost(text: "2001:db8::1"), port: 80, instance: instance)
    }

    @Test("The first HTTP check of a Consul service is used, without its credentials")
    func consul() {
        let extra = #"{"Checks":[{"Definition":{"TCP":"h:1"}},{"Definition":{"HTTP":"https://u:p@h:8/a@b"}}]}"#
        #expect(HealthCheckURL.of(registration(origin: "consul", extra: extra)) == "https://h:8/a@b")
        #expect(HealthCheckURL.of(registration(origin: "consul", extra: #"{"Checks":[]}"#)) == nil)
    }

    @Test("A check of the HTTP API defaults to the address of its instance")
    func native() {
        var check = HealthCheck(id: "up", kind: .http)
        check.path = "/health"
        let health = InstanceHealth(checks: [HealthCheck(id: "port", kind: .tcp), check])
        #expect(HealthCheckURL.of(registration(origin: "api").withHealth(health)) == "http://[2001:db8::1]:80/health")
    }
}
