import DNSServer
import DNSWire
import JSON
import RegistryStore

@testable import Kubernetes

/// Builds API objects in the namespace `shop`, and describes the records of `cluster.local` as text.
enum ClusterFixture {
    static func service(_ name: String, _ spec: String, metadata: String = "") throws -> ClusterService {
        let text = #"{"metadata":{\#(metadata)"namespace":"shop","name":"\#(name)"},"spec":{\#(spec)}}"#
        var reader = JSONReader(Array(text.utf8))
        return try ClusterService(&reader)
    }

    static func slice(_ name: String, of service: String, _ endpoints: String...) throws -> EndpointSlice {
        let text = """
            {"metadata":{"namespace":"shop","name":"\(name)","labels":{"kubernetes.io/service-name":"\(service)"}},
            "endpoints":[\(endpoints.joined(separator: ","))],"ports":[{"name":"sql","port":5432},{"port":null}]}
            """
        var reader = JSONReader(Array(text.utf8))
        return try EndpointSlice(&reader)
    }

    static func endpoint(_ address: String, _ hostname: String = "", isReady: Bool = true) -> String {
        #"{"addresses":["\#(address)"],"hostname":"\#(hostname)","conditions":{"ready":\#(isReady)}}"#
    }

    static func short(_ name: OwnerName) -> String { name.description.replacing(".shop.svc.cluster.local.", with: "") }
}

extension ClusterRecords {
    /// Returns the sorted records of a name relative to the domain, or `missing` and the highest missing ancestor.
    func text(_ name: String, _ type: RRType = .a) -> String {
        let labels = name.split(separator: ".").map(String.init)
        switch find(labels, type: type).content {
        case .notLoaded: return "not loaded"
        case .alias(let target): return "alias \(target)"
        case .missing(let count): return "missing \(labels.suffix(count).joined(separator: "."))"
        case .records(let records):
            return records.map { record -> String in
                switch record {
                case .address(let host): host.text
                case .text(let text, _): text
                case .service(let weight, let port, let target, let addresses):
                    "\(weight) \(port) \(ClusterFixture.short(target)) \(addresses.map(\.text).joined(separator: "+"))"
                }
            }.sorted().joined(separator: ", ")
        }
    }

    func pointerNames(_ address: String) -> [String]? {
        IPAddress(text: address).flatMap { pointers(to: $0.host) }?.targets.map(ClusterFixture.short)
    }
}
