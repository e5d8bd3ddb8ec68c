import Testing

@testable import RegistryStore

/// The origin and index of entries from discovery sources.
struct CatalogOriginTests {
    @Test(arguments: [
        ("files@a", "files a"), ("docker@b,a", "docker b a"), ("files@n%2C1%40x", "files n,1@x"),
        ("amalgam8", nil), ("", nil), ("@a", nil), ("files@", nil), ("files@,", nil), ("files@a,a", nil),
    ])
    func texts(_ text: String, _ expected: String?) {
        let origin = SourceOrigin(text)
        #expect(origin.map { ([$0.source] + $0.witnesses).joined(separator: " ") } == expected)
        if let origin { #expect(origin.text == text) }
    }

    private func put(_ fixture: Fixture, _ id: String, _ origin: String, _ namespace: Namespace = .default) throws {
        let instance = InstanceAttributes(
            service: "s", id: id, endpointType: "tcp", endpoint: "10.0.0.1:1", origin: origin)
        try fixture.registry.apply([
            .put(
                namespace: namespace, key: fixture.layout.primaryKey(service: "s", id: id),
                value: .registration(Registration(host: .ipv4(1), instance: instance)), lease: .permanent)
        ])
    }

    @Test("Source entries are indexed by each witness across namespaces until they are removed")
    func index() throws {
        let fixture = try Fixture()
        func ids(_ witness: String, _ source: String = "files") -> [String] {
            fixture.registry.entries(ownedBy: witness, of: source).compactMap(\.instance?.id)
        }
        try put(fixture, "1", "files@a")
        try put(fixture, "2", "files@b,a")
        try put(fixture, "3", "docker@a")
        try put(fixture, "4", "amalgam8")
        try put(fixture, "5", "files@a", Namespace("t"))
        #expect(ids("a") == ["1", "2", "5"] && ids("b") == ["2"] && ids("a", "docker") == ["3"])
        #expect(fixture.registry.entryCount(ownedBy: "a", of: "files") == 3)
        try put(fixture, "2", "files@b")
        #expect(ids("a") == ["1", "5"] && ids("b") == ["2"])
        // A rejected batch leaves the index unchanged.
        let key = fixture.layout.primaryKey(service: "s", id: "1")
        #expect(
            refusal {
                try fixture.registry.apply([
                    .delete(namespace: .default, key: key),
                    .delete(namespace: .default, key: key, preconditions: [.exists]),
                ])
            } != nil)
        #expect(ids("a") == ["1", "5"])
        // After an etcd client overwrites the entry, it no longer belongs to the source.
        let value = #"{"host":"10.0.0.1","service":"s","id":"1","origin":"files@a"}"#
        try fixture.put(key, value)
        #expect(ids("a") == ["5"])
        try fixture.registry.apply([.deleteRange(namespace: .default, lower: [], upper: nil)])
        #expect(ids("b").isEmpty && ids("a") == ["5"])
        #expect(fixture.inconsistency == nil)
    }
}
