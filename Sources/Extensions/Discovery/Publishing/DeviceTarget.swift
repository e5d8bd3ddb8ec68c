import RegistryStore
import Synchronization

/// Publishes SSDP devices to Consul as RackHD's `registry` does. Each device is a catalog node with its services. One
/// instance of each service is also registered at the agent, which checks its API.
package final class DeviceTarget: RegistryTarget {
    private let consul: ConsulTarget
    private let datacenter: String
    /// The devices of each service in registration order. The last one is registered at the agent.
    private let devices = Mutex<[String: [PublishedService]]>([:])

    package init(_ consul: ConsulTarget, datacenter: String) {
        self.consul = consul
        self.datacenter = datacenter
    }

    /// IDs include the device, so they are unique.
    package var hasGlobalIDs: Bool { true }

    package func checkConnection() async throws(TargetError) { try await consul.checkConnection() }

    package func register(_ service: PublishedService) async throws(TargetError) -> Int? {
        _ = try await consul.register(onNode(service))
        _ = try await consul.register(atAgent(service))
        devices.withLock { devices in
            devices[service.key.service, default: []].removeAll { $0.key == service.key }
            devices[service.key.service, default: []].append(service)
        }
        return nil
    }

    package func refresh(_ service: PublishedService) async throws(TargetError) {}

    package func deregister(_ key: PublishedService.Key, on node: PublishedService.Node?) async throws(TargetError) {
        let id = NodeServiceID(key.id)
        let consulNode = PublishedService.Node(name: id.node, address: "", datacenter: datacenter)
        try await consul.deregister(PublishedService.Key(service: key.service, id: id.id), on: consulNode)
        let known = devices.withLock { $0[key.service] ?? [] }
        let rest = known.filter { $0.key != key }
        if known.last?.key == key {
            if let next = rest.last {
                _ = try await consul.register(atAgent(next))
            } else {
                try await consul.deregister(PublishedService.Key(service: key.service, id: key.service), on: nil)
            }
        }
        devices.withLock { $0[key.service] = rest.isEmpty ? nil : rest }
    }

    /// Always empty, so that devices published by others are never removed.
    package func registered() async throws(TargetError) -> [PublishedService.Key] { [] }

    /// Returns the registration for the device's own catalog node.
    private func onNode(_ service: PublishedService) -> PublishedService {
        let id = NodeServiceID(service.key.id)
        var registration = PublishedService(
            service: service.key.service, id: id.id, address: service.address, port: service.port)
        registration.node = PublishedService.Node(name: id.node, address: service.address, datacenter: datacenter)
        return registration
    }

    /// Returns the registration for the agent, which has the service name as its ID and checks RackHD's API.
    private func atAgent(_ service: PublishedService) -> PublishedService {
        let name = service.key.service
        var registration = PublishedService(service: name, id: name, address: service.address, port: service.port)
        registration.check = ServiceCheck(
            .http(url: "http://\(service.endpoint)/api/2.0/nodes"), interval: "15s", deregisterAfter: "5m")
        return registration
    }
}
