import Foundation
import JSON
import RegdnsTestKit
import Testing

@testable import Discovery
@testable import Kubernetes
@testable import RegistryStore

/// Recorded responses of a real Kubernetes API server (Tests/Conformance/kubernetes).
enum RecordedCluster {
    static func json(_ name: String) throws -> JSONValue {
        let path = TestFiles.tests.appendingPathComponent("Conformance/kubernetes/\(name).json")
        return try JSONValue.parse(Array(Data(contentsOf: path)))
    }

    /// Returns a recorded response body.
    static func body(_ name: String) throws -> [UInt8] {
        try #require(try json("recorded/\(name)").member("body")).serialized()
    }

    static func lines(_ name: String) throws -> [[UInt8]] {
        let lines = try #require(try json("recorded/\(name)").member("lines")?.arrayValue)
        return try lines.map { try #require($0.member("line")).serialized() }
    }

    static func objects(
        _ name: String, _ kind: KubernetesCache.Kind, _ rules: KubernetesRules, pieces: Int = 1 << 20
    ) throws -> [KubernetesCache.Object] {
        var list = KubernetesListParser(decode: rules.decoder(kind))
        var rest = try body(name)[...]
        while !rest.isEmpty {
            try list.feed(Array(rest.prefix(pieces)))
            rest = rest.dropFirst(pieces)
        }
        _ = try list.endPage()
        return list.objects
    }

    /// Returns a cache filled from the recorded lists.
    static func cache(_ endpoints: String, _ rules: KubernetesRules) throws -> KubernetesCache {
        var cache = KubernetesCache(rules)
        cache.replace(.endpoints, in: nil, by: try objects(endpoints, .endpoints, rules))
        cache.replace(.services, in: nil, by: try objects("list-services", .services, rules))
        cache.replace(.pods, in: "default", by: try objects("list-pods-default", .pods, rules))
        return cache
    }
}

/// Formats registrations as lines: ID, service, Kubernetes namespace, endpoint, type and tags.
func lines(_ readings: some Sequence<SourceReading>) -> [String] {
    readings.flatMap(\.items).compactMap { item in
        guard let instance = item.registration.instance, let extra = instance.extra else { return nil }
        let namespace = (try? JSONValue.parse(extra))?.member("kubernetes_namespace")?.stringValue ?? "?"
        let tags = instance.tags.joined(separator: ",")
        return "\(item.id) \(item.service) \(namespace) \(instance.endpoint) \(instance.endpointType) \(tags)"
    }.sorted()
}

/// Formats expected instances in the same way.
func lines(_ instances: JSONValue?) -> [String] {
    (instances?.arrayValue ?? []).map { one in
        func text(_ name: String) -> String { one.member(name)?.stringValue ?? "?" }
        let tags = (one.member("tags")?.arrayValue ?? []).compactMap(\.stringValue).joined(separator: ",")
        return
            "\(text("id")) \(text("service")) \(text("kubernetes_namespace")) \(text("value")) \(text("type")) \(tags)"
    }.sorted()
}
