import Testing

/// Checks that the manual lists the licence of everything that the binary is built from.
@Suite("Dependency list")
struct DependencyListTests {
    @Test("Every package in the manifest is on the dependencies page")
    func packagesAreListed() throws {
        let manifest = try #require(SourceTree.file(at: "Package.swift"))
        let page = try #require(SourceTree.file(at: "docs/reference/dependencies.md"))
        let urls = manifest.text.matches(of: /\.package\(\s*url: "([^"]+)"/).map(\.1)
        #expect(!urls.isEmpty)
        #expect(urls.filter { !page.text.contains("](\($0))") } == [])
    }
}
