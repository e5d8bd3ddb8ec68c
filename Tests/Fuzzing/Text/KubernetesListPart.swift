import JSON

@testable import Kubernetes

/// A read size, and a list or a watch event from an API server. The items must not depend on the reads, and must be
/// those that the JSON parser finds.
struct KubernetesListPart: FuzzPart {
    var maximumLength: Int { 2_048 }

    var dictionary: [String] { ["\"items\":[", "\"metadata\":", "\"continue\":", "BOOKMARK", "DELETED", "ERROR"] }

    func seeds() throws -> [[UInt8]] {
        let texts = try ["DiscoveryTests/KubernetesTests.swift", "KubernetesDNSTests/ClusterFixture.swift"]
            .flatMap(SeedFiles.literals(in:))
        let service = #"""
            {"metadata":{"name":"a","namespace":"b","labels":{"kubernetes.io/service-name":"a"},
            "annotations":{"c":"d"}},
            "spec":{"type":"ExternalName","externalName":"a.test","clusterIP":"None","clusterIPs":["10.0.0.1"],
            "ports":[{"name":"p","port":80,"protocol":"UDP"}],"publishNotReadyAddresses":true},"addressType":"IPv4",
            "ports":[{"name":"p","port":80}],"endpoints":[{"addresses":["10.0.0.2"],"hostname":"h",
            "conditions":{"ready":true},"targetRef":{"kind":"Pod","name":"p","uid":"u"}}],
            "subsets":[{"addresses":[{"ip":"10.0.0.2"}],"notReadyAddresses":[],"ports":[{"port":1}]}]}
            """#
        let more = [
            #"{"metadata":{"resourceVersion":"1","continue":"a\"]"},"items":[\#(service),{}]}"#,
            #"{"type":"ADDED","object":\#(service)}"#, #"{"type":"ERROR","object":{"code":410,"message":"x"}}"#,
            #"{"versions":[{"version":"v1"}]}"#,
        ]
        return (texts.filter { $0.first == UInt8(ascii: "{") } + more.map { Array($0.utf8) }).map { [5] + $0 }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let (readSize, text) = (input.byte(), input.rest())
        let items = try? Self.items(in: text, readSize: 0)
        try checkEqual(try? Self.items(in: text, readSize: readSize), items, "items in reads of \(readSize) bytes")
        if let items, case .object(let fields)? = try? JSONValue.parse(text),
            fields.count(where: { $0.0 == "items" }) == 1,
            let expected = fields.first(where: { $0.0 == "items" })?.1.arrayValue
        {
            try checkEqual(items, expected, "items")
        }
        _ = (KubernetesResponse.message(text), KubernetesResponse.versions(ofGroup: text))
        Self.decode(text) { reader throws(JSONError) in try KubernetesObject(&reader) }
        Self.decode(text) { reader throws(JSONError) in try ClusterService(&reader) }
        Self.decode(text) { reader throws(JSONError) in try EndpointSlice(&reader) }
    }

    private static func items(in text: [UInt8], readSize: UInt8) throws -> [JSONValue] {
        var parser = KubernetesListParser { reader throws(JSONError) in try reader.readValue() }
        for read in text.reads(of: readSize) { try parser.feed(Array(read)) }
        _ = try parser.endPage()
        return parser.objects
    }

    private static func decode<Object: Sendable>(_ text: [UInt8], _ decode: @escaping KubernetesDecoder<Object>) {
        var parser = KubernetesListParser(decode: decode)
        try? parser.feed(text)
        _ = try? KubernetesWatchEvent(parsing: text, decode: decode)
    }
}
