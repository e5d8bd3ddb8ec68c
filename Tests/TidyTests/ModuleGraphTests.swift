import Foundation
import Testing

/// Checks imports against Package.swift, and Package.swift against the layering rules in ARCHITECTURE.md.
@Suite("Module graph")
struct ModuleGraphTests {
    private let graph = ModuleGraph.declared

    /// The toolchain's modules that the product may import. Foundation is not one of them, because it links ICU.
    private static let systemModules: Set<String> = [
        "Dispatch", "FoundationEssentials", "Glibc", "Swift", "Synchronization",
    ]

    private static let files =
        SourceTree.sources + SourceTree.tests + SourceTree.files(below: "Benchmarks", ending: [".swift"])

    /// The modules that each module's files import, with one importing file for each.
    private static let imports: [String: [String: String]] = ModuleGraph.declared.modules.mapValues { module in
        let pairs = files.filter { $0.path.hasPrefix(module.path + "/") }.flatMap { file in
            importedModules(in: file.text).map { ($0, file.path) }
        }
        return Dictionary(pairs) { first, _ in first }
    }

    /// Returns the modules that Swift source imports.
    static func importedModules(in source: String) -> [String] {
        let kinds: Set<Substring> = ["struct", "class", "enum", "protocol", "func", "let", "var", "typealias"]
        let accessLevels: Set<Substring> = ["public", "package", "internal", "private"]
        return CodeText.code(source).lines.filter { String($0).containsBytes(of: "import ") }.compactMap { line in
            let words = line.split(separator: " ").drop { $0.hasPrefix("@") || accessLevels.contains($0) }
            guard words.first == "import" else { return nil }
            return words.dropFirst().first { !kinds.contains($0) }?.split(separator: ".").first.map(String.init)
        }
    }

    @Test("The import parser handles attributes, access levels and comments")
    func importParser() {
        let source = "import A\n@testable import B\n    package import struct C.D\n// import E\nlet f = \"import G\""
        #expect(Self.importedModules(in: source) == ["A", "B", "C"])
    }

    @Test("Every Swift file belongs to a target")
    func coverage() {
        let folders = graph.modules.values.map { $0.path + "/" }
        let orphans = Self.files.map(\.path).filter { !folders.contains(where: $0.hasPrefix) }
        #expect(orphans == [], "add the module to Package.swift")
    }

    // SwiftPM itself accepts an undeclared import whenever the module happens to have been built already.
    @Test("Every import is declared in Package.swift")
    func importsAreDeclared() {
        for (name, module) in graph.modules {
            var allowed = module.dependencies.union(Self.systemModules)
            if !module.path.hasPrefix("Sources/") { allowed.formUnion(["Foundation", "Testing"]) }
            // The compiler attributes the fields of C socket addresses to this part of SwiftNIO.
            if allowed.contains("NIOCore") { allowed.insert("CNIOLinux") }
            // The executable depends on every extension and feature.
            if name == "regdns" { allowed.formUnion(graph.layers.suffix(2).flatMap(\.modules)) }
            for (imported, file) in Self.imports[name] ?? [:] where !allowed.contains(imported) {
                Issue.record("\(file): \(imported) is not a dependency of \(name) in Package.swift")
            }
        }
    }

    // An unused dependency makes `make unit` compile modules that the tests do not need.
    @Test("Every declared dependency is imported")
    func dependenciesAreUsed() {
        for (name, imports) in Self.imports where name != "EtcdMessages" {
            for unused in graph.modules[name]?.dependencies.subtracting(imports.keys) ?? [] {
                Issue.record("Package.swift: \(name) does not import its dependency \(unused)")
            }
        }
    }

    @Test("A module imports only lower layers and, in the three lowest, its own")
    func layers() {
        #expect(graph.layers.count == 7)
        var lower: Set<String> = []
        for (number, layer) in graph.layers.enumerated() {
            let allowed = number < 3 ? lower.union(layer.modules) : lower
            for name in layer.modules {
                let imported = graph.modules[name]?.dependencies.intersection(graph.modules.keys) ?? []
                #expect(imported.subtracting(allowed).sorted() == [], "\(name) is in the layer \(layer.name)")
            }
            lower.formUnion(layer.modules)
        }
        #expect(graph.names(below: "Sources/").subtracting(lower) == ["regdns"])
    }

    @Test("A module is in the folder of its layer, unless its path was released")
    func folders() {
        let topLevel: Set = ["DNSWire", "HTTPAdmin", "RegistryStore", "Replication", "FeatureAPI"]
        for layer in graph.layers {
            for name in layer.modules {
                let folder = topLevel.contains(name) ? "" : layer.name.capitalized + "/"
                #expect(graph.modules[name]?.path == "Sources/\(folder)\(name)")
            }
        }
    }

    @Test("Basics and DNSWire need neither Foundation nor SwiftNIO", arguments: ["Basics", "DNSWire"])
    func leafModules(name: String) throws {
        let imports = try #require(Self.imports[name])
        let allowed = Self.systemModules.subtracting(["FoundationEssentials"]).union(["Basics"])
        #expect(Set(imports.keys).subtracting(allowed) == [])
    }
}
