import DNSWire
import RegistryStore

/// A service with a routing policy, which is measured next to an identical service without one.
struct PolicyCase {
    let title: String
    let type: RRType
    let instances: Int
    let policy: String

    static let all = [
        PolicyCase(title: "2 weighted", type: .a, instances: 2, policy: #"{"weighted":true}"#),
        PolicyCase(title: "50 weighted", type: .a, instances: 50, policy: #"{"weighted":true}"#),
        PolicyCase(title: "3 of 4", type: .a, instances: 4, policy: #"{"max_answers":3}"#),
        PolicyCase(title: "3 of 4 weighted", type: .a, instances: 4, policy: #"{"weighted":true,"max_answers":3}"#),
        PolicyCase(title: "40 of 50 weighted", type: .a, instances: 50, policy: #"{"weighted":true,"max_answers":40}"#),
        PolicyCase(title: "3 of 4 SRV", type: .srv, instances: 4, policy: #"{"max_answers":3}"#),
        PolicyCase(title: "4 with failover", type: .a, instances: 4, policy: #"{"fail_open":50,"failover":true}"#),
    ]

    /// Returns the service of the case at `index`. All names have the same length.
    static func service(_ index: Int, hasPolicy: Bool) -> String { "\(hasPolicy ? "p" : "q")\(100 + index)" }

    /// Registers both services of every case, with different weights, and sets the policies.
    static func register(in registry: Registry) throws {
        for (index, policyCase) in all.enumerated() {
            for hasPolicy in [false, true] {
                let service = service(index, hasPolicy: hasPolicy)
                for number in 1...policyCase.instances {
                    let id = "\(service)-\(100 + number)"
                    let instance = InstanceAttributes(
                        service: service, id: id, endpointType: "tcp", endpoint: "endpoint")
                    let registration = Registration(
                        host: .ipv4(0x0A10_0000 | UInt32(number)), port: 80, weight: number, instance: instance)
                    _ = try registry.apply([
                        .put(
                            namespace: .default, key: registry.layout.primaryKey(service: service, id: id),
                            value: .registration(registration), lease: .own(milliseconds: 3_600_000))
                    ])
                }
            }
            _ = try registry.apply([
                .put(
                    namespace: Namespace.default.with(.policies),
                    key: RoutingPolicy.key(of: service(index, hasPolicy: true)),
                    value: .bytes(Array(policyCase.policy.utf8)), lease: .permanent)
            ])
        }
    }
}
