import RegistryStore
import Testing

@testable import Discovery

@Suite("Publishing SSDP devices to Consul", .timeLimit(.minutes(1)))
struct DeviceTargetTests {
    private static func service(_ device: String, _ address: String) -> PublishedService {
        PublishedService(service: "api", id: "\(device):api", address: address, port: 80, attributes: ["urn": "u"])
    }

    private static func entry(_ device: String, _ address: String) -> String {
        #"PUT /v1/catalog/register {"Node":"\#(device)","Datacenter":"dc1","Address":"\#(address)","#
            + #""Service":{"ID":"api","Service":"api","Port":80,"Address":"\#(address)"},"#
            + #""Check":{"Node":"\#(device)","CheckID":"service:api","Name":"Service 'api' check","#
            + #""Status":"passing","ServiceID":"api","ServiceName":"api"}}"#
    }

    private static func agent(_ address: String) -> String {
        #"PUT /v1/agent/service/register {"ID":"api","Name":"api","Port":80,"Address":"\#(address)","#
            + #""Check":{"HTTP":"http://\#(address):80/api/2.0/nodes","Interval":"15s","#
            + #""DeregisterCriticalServiceAfter":"5m"}}"#
    }

    @Test("Each device is a node, and the agent has one instance of each service while any remains")
    func devices() async throws {
        try await RecordingServer.run { server, origin in
            let target = DeviceTarget(ConsulTarget(TargetServer(origin)), datacenter: "dc1")
            let (a, b) = (Self.service("a", "10.7.0.1"), Self.service("b", "10.7.0.2"))
            _ = try await target.register(a)
            _ = try await target.register(b)
            #expect(
                server.heard == [
                    Self.entry("a", "10.7.0.1"), Self.agent("10.7.0.1"), Self.entry("b", "10.7.0.2"),
                    Self.agent("10.7.0.2"),
                ])
            try await target.deregister(b.key, on: nil)
            try await target.deregister(a.key, on: nil)
            let gone = ["b", "a"].map {
                #"PUT /v1/catalog/deregister {"Node":"\#($0)","Datacenter":"dc1","ServiceID":"api"}"#
            }
            #expect(
                Array(server.heard.dropFirst(4)) == [
                    gone[0], Self.agent("10.7.0.1"), gone[1], "PUT /v1/agent/service/deregister/api",
                ])
        }
    }
}
