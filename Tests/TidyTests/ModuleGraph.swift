/// The Swift targets and their dependencies, read from the text of Package.swift.
struct ModuleGraph {
    struct Module {
        /// The path below the repository root, such as `Sources/Support/JSON`.
        let path: String
        var dependencies: Set<String>
    }

    static let declared = ModuleGraph(manifest: SourceTree.file(at: "Package.swift")?.text ?? "")

    /// The modules by name.
    private(set) var modules: [String: Module] = [:]
    /// From the lowest to the highest.
    private(set) var layers: [(name: String, modules: Set<String>)] = []

    init(manifest: String) {
        let helperCall = /\b(module|tests|testSupport|benchmark)\(\s*"([\w\/]+)",\s*\[([^\]]*)\]/
        let folders: [Substring: String] = ["module": "Sources", "benchmark": "Benchmarks"]
        for match in manifest.matches(of: helperCall) {
            let name = String(match.2.split(separator: "/").last ?? "")
            modules[name] = Module(
                path: "\(folders[match.1] ?? "Tests")/\(match.2)", dependencies: Self.strings(in: match.3))
        }
        // Targets with special settings are declared without a helper.
        let target = /name: "(\w+)",\s*dependencies: dependencies\(\s*\[([^\]]*)\]((?s).*?)swiftSettings:/
        for match in manifest.matches(of: target) {
            let path = match.3.firstMatch(of: /path: "([^"]+)"/).map { String($0.1) } ?? "Sources/\(match.1)"
            var dependencies = Self.strings(in: match.2)
            dependencies.formUnion(match.3.matches(of: /name: "(\w+)"/).map { String($0.1) })
            modules[String(match.1)] = Module(path: path, dependencies: dependencies)
        }
        let order = manifest.firstMatch(of: /let layers[^=]*= \[([^\]]*)\]/)?.1.split(separator: ", ") ?? []
        let lists = manifest.matches(of: /\nlet (\w+): \[Target\] = \[((?s).*?)\n\]/)
        let known = modules
        layers = order.map { name in
            let list = lists.first { $0.1 == name }?.2 ?? ""
            let declared = list.matches(of: /(?:module\(|name:)\s*"(?:\w+\/)?(\w+)"/).map { String($0.1) }
            return (String(name), Set(declared).intersection(known.keys))
        }
    }

    /// Returns the names of the modules whose path starts with one of the prefixes.
    func names(below prefixes: String...) -> Set<String> {
        Set(modules.filter { prefixes.contains(where: $0.value.path.hasPrefix) }.keys)
    }

    private static func strings(in list: Substring) -> Set<String> {
        Set(list.matches(of: /"(\w+)"/).map { String($0.1) })
    }
}
