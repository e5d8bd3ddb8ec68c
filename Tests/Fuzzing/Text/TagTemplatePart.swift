import JSON

@testable import DockerSource

/// A tag template, and the value of a container label. Text without an action must stay unchanged, and the string
/// functions must agree with their definitions on bytes.
struct TagTemplatePart: FuzzPart {
    var maximumLength: Int { 384 }

    var dictionary: [String] {
        TagTemplate.Function.allCases.map { "\($0.rawValue) " }
            + ["{{", "}}", "{{- ", " -}}", " | ", ".Config", ".Env", ".Labels", ".json", ".ID", ".Cmd", "::", "-1 "]
    }

    func seeds() throws -> [[UInt8]] {
        try SeedFiles.literals(in: "DiscoveryTests/TagTemplateTests.swift").filter { $0.contains("{{".utf8) }
            .map { $0 + [0] + #"{"a":{"b":"c"}}"#.utf8 } + [Array("{{.}}\0".utf8), Array("\n\0a\r\nb".utf8)]
    }

    func run(_ bytes: [UInt8]) throws {
        let (source, label) = (bytes.halves.first.utf8Text, bytes.halves.second.utf8Text)
        let config: JSONValue = [
            "Hostname": "box", "Tty": false, "Cmd": .null, "Env": ["A=b", "SERVICE_80_NAME=foo", .string(label)],
            "Labels": ["App": "one", "json": .string(label)],
        ]
        let description: JSONValue = [
            "Id": "e20f9c1a76565d62ae24", "Name": "/web", "RestartCount": 3, "Config": config,
        ]
        let text = try? TagTemplate(source).text(for: description)
        guard !source.utf8.contains("{{".utf8) else { return }
        try checkEqual(text, source, "a template without actions")

        let (separator, whole) = (JSONValue.string(source), JSONValue.string(label))
        let parts = try TagTemplate.Function.split.apply([separator, whole])
        try checkEqual(try TagTemplate.Function.join.apply([separator, parts]), whole, "split and join")
        guard !source.isEmpty else { return }
        let expected = Array(label.utf8).replacing(Array(source.utf8), with: Array("é".utf8)).utf8Text
        try checkEqual(
            try TagTemplate.Function.replace.apply([-1, separator, "é", whole]), .string(expected), "replace")
    }
}
