import JSON
import Testing

@testable import RegistryStore

extension HealthCheck {
    static let tcp = HealthCheck(id: "tcp", kind: .tcp)

    static func parse(_ json: String) throws -> [HealthCheck] { try list(from: JSONValue.parse(Array(json.utf8))) }
}

extension CheckResult {
    static func tcp(_ state: HealthState, output: String = "") -> CheckResult {
        CheckResult(id: "tcp", type: "tcp", state: state, output: output, since: 5)
    }
}

extension Registration {
    /// Returns the instance `i`, by default of the service `web` and with a TCP check.
    static func checked(
        service: String = "web", host: String = "10.0.0.1", port: Int = 80, status: String = "UP",
        metadata: String? = nil, extra: String? = nil, health: InstanceHealth? = InstanceHealth(checks: [.tcp])
    ) -> Registration {
        let instance = InstanceAttributes(
            service: service, id: "i", status: status, endpointType: "tcp", endpoint: "\(host):\(port)",
            metadata: metadata.map { Array($0.utf8) }, extra: extra.map { Array($0.utf8) })
        return Registration(host: ServiceHost(text: host), port: port, instance: instance).withHealth(health)
    }
}

extension Intent {
    static func drain(_ target: DrainRecord.Target, reason: String = "deploy", in tenant: Namespace = .default)
        -> Intent
    {
        let record = DrainRecord(target, reason: reason, since: 1)
        return .put(namespace: tenant.with(.health), key: target.key, value: .bytes(record.value), lease: .permanent)
    }

    static func undrain(_ target: DrainRecord.Target) -> Intent {
        .delete(namespace: Namespace.default.with(.health), key: target.key)
    }

    /// Returns the amendment that gives an entry one TCP result.
    static func amend(_ entry: Entry, to result: CheckResult, lease: LeaseRequest = .keep) throws -> Intent {
        var health = entry.health ?? InstanceHealth()
        health.results = [result]
        return .amend(
            namespace: entry.namespace, key: entry.key,
            value: .registration(try #require(entry.registration).withHealth(health)), modRevision: entry.modRevision,
            lease: lease)
    }

    static func expire(_ entry: Entry) -> Intent {
        .expire(namespace: entry.namespace, key: entry.key, modRevision: entry.modRevision)
    }
}

extension Fixture {
    /// The instance `i`, which must exist.
    var instance: Entry { get throws { try #require(entry(id: "i")) } }

    @discardableResult
    func register(_ registration: Registration, lease: LeaseRequest = .permanent) throws -> Receipt {
        let key = layout.primaryKey(service: registration.instance?.service ?? "", id: "i")
        return try registry.apply([
            .put(namespace: .default, key: key, value: .registration(registration), lease: lease)
        ])
    }

    /// Amends the instance `i` with a result.
    @discardableResult
    func report(_ state: HealthState, output: String = "") throws -> Receipt {
        try registry.apply([.amend(instance, to: .tcp(state, output: output))])
    }
}
