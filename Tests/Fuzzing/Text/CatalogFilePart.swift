import Catalog
import RegistryStore
import YAML

@testable import FileSource

/// A catalog file, which is read as JSON and as YAML. A YAML document must stay within its limits, whatever its aliases
/// expand to.
struct CatalogFilePart: FuzzPart {
    var maximumLength: Int { 1_024 }

    var dictionary: [String] {
        ["instances", "service_name", "endpoint", "value", "checks", "metadata", "tags", "<<: *a", "&a ", "\n---\n"]
    }

    func seeds() throws -> [[UInt8]] {
        try ["YAMLTests/YAMLReader", "DiscoveryTests/SourceFile", "DiscoveryTests/SourceHealth"].flatMap {
            try SeedFiles.literals(in: "\($0)Tests.swift")
        }
    }

    func run(_ bytes: [UInt8]) throws {
        _ = try? SourceFile(parsing: bytes, namespace: .default, format: .json)
        var limits = YAMLLimits()
        (limits.depth, limits.values) = (8, 500)
        guard let value = try? YAMLReader.read(bytes, limits: limits) else { return }
        let (count, depth) = Self.size(of: value)
        try check(count <= limits.values && depth <= limits.depth, "\(count) values, nested \(depth) deep")
        _ = try? SourceFile(parsing: bytes, namespace: .default, format: .yaml)
        guard let file = try? CatalogFile(parsing: bytes, format: .yaml) else { return }
        for item in file.policies ?? [] { _ = try? CatalogPolicy(item.value) }
    }

    private static func size(of value: YAMLValue) -> (count: Int, depth: Int) {
        let children: [YAMLValue] =
            switch value.content {
            case .text: []
            case .list(let values): values
            case .map(let members): members.map(\.value)
            }
        return children.map(size).reduce((1, 0)) { ($0.0 + $1.count, max($0.1, $1.depth + 1)) }
    }
}
