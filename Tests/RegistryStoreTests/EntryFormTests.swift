import Testing

@testable import RegistryStore

/// An entry's compact storage returns its input byte for byte.
struct EntryFormTests {
    static let endpoints = [
        "10.0.0.1:80", "255.255.255.255:65535", "0.0.0.0:1", "10.0.0.1", "10.0.0.1:0", "10.0.0.1:080", "10.0.0.1:65536",
        "10.0.0.1:123456", "10.0.0.1:", "010.0.0.1:80", "10.0.0:80", "10.0.0.1:80 ", "10.0.0.1:8x", "", "x", "[::1]:80",
        "::ffff:10.0.0.1", "http://10.0.0.1:80/", "web.example:80", "1\u{301}0.0.0.1:80",
    ]

    @Test("Endpoints round-trip exactly", arguments: endpoints)
    func endpoint(text: String) throws {
        let instance = InstanceAttributes(service: "web", id: "a", endpointType: "tcp", endpoint: text)
        #expect(Array(instance.endpoint.utf8) == Array(text.utf8))
        #expect(instance.textBytes == 3 + 1 + 2 + 3 + 8 + text.utf8.count)
    }

    static let hosts: [(ServiceHost, Int)] = [
        (.ipv4(0x0a00_0001), 80), (.ipv4(0x0a00_0001), 81), (.ipv4(0x0a00_0001), 0), (.ipv4(0x0a00_0001), 65_536),
        (.ipv4(0x0a00_0001), -1), (.ipv4(0), 80), (.ipv6(1, 2), 80), (.name("Web.Example."), 80), (.none, 80),
        (.none, 0),
    ]

    static let further: [@Sendable (inout Registration) -> Void] = [
        { _ in }, { $0.priority = 1 }, { $0.weight = -2 }, { $0.text = "t" }, { $0.mail = true }, { $0.ttl = .max },
        { $0.targetStrip = 1 }, { $0.group = "g" }, { $0.instance = nil },
        {
            $0.instance = InstanceAttributes(service: "web", id: "", tags: ["b", "a"], endpointType: "", endpoint: "x")
        },
        {
            $0.instance = InstanceAttributes(
                service: "web", id: "a", status: "", endpointType: "udp", endpoint: "10.0.0.1:80",
                metadata: [0x7b, 0x7d],
                extra: [], origin: "files@n")
        },
    ]

    @Test("Registrations round-trip exactly for every combination of fields", arguments: hosts.indices)
    func registration(index: Int) {
        let (host, port) = Self.hosts[index]
        for change in Self.further {
            for endpoint in ["10.0.0.1:80", "10.0.0.1", "", "else"] {
                var given = Registration(
                    host: host, port: port,
                    instance: InstanceAttributes(service: "web", id: "a", endpointType: "tcp", endpoint: endpoint))
                change(&given)
                for stored in [nil, Array("{}".utf8)] {
                    let entry = Self.entry(.service(given), stored)
                    #expect(entry.registration?.hasSameBytes(as: given) == true, "\(given)")
                    #expect(entry.storedValue == stored)
                    #expect(entry.isVisibleInstance == (given.instance != nil))
                    #expect(entry.withDerivedIdentity(nil).registration?.hasSameBytes(as: given) == true)
                }
            }
        }
    }

    @Test("An entry built from its neighbour equals one decoded in full")
    func twins() throws {
        let reader = SharedReader(try Fixture().registry.reader)
        var given: [Registration] = []
        for (host, port) in Self.hosts {
            for endpoint in ["10.0.0.1:80", "10.0.0.1:81", ""] {
                for (service, id) in [("web", "a"), ("web", "b"), ("Web", "a"), ("web", ""), ("web", KeyID.long([1]))] {
                    for (tags, status, origin) in [
                        ([], "UP", "amalgam8"), (["a"], "UP", "amalgam8"), ([], "DOWN", "amalgam8"),
                        ([], "UP", "docker"), ([], "UP", "files@n"),
                    ] {
                        let instance = InstanceAttributes(
                            service: service, id: id, tags: tags, status: status, endpointType: "tcp",
                            endpoint: endpoint, origin: origin)
                        given.append(Registration(host: host, port: port, instance: instance))
                    }
                }
            }
            for change in Self.further {
                var registration = given[0]
                change(&registration)
                given.append(registration)
            }
        }
        let (version, lease) = (Version(hlc: 1, kind: .write, origin: 2, sequence: 3), LeaseID(7))
        let own = DurableLease(id: lease, milliseconds: 9, isShared: false, isSuspended: true, ownerNode: "n")
        let revisions = EntryRevisions(created: 4, modified: 5, puts: 1 << 20)
        let whole = given.map {
            DurableEntry(
                namespace: .default, key: [1], value: .registration($0), version: version, registeredAt: 6,
                lease: lease, ownLease: own, revisions: revisions, reader: reader)
        }
        var count = 0
        for previous in whole where previous.entry.canBeTemplate {
            for (registration, whole) in zip(given, whole) {
                var writer = ByteWriter()
                writer.registration(registration, as: .row)
                guard
                    let twin = DurableEntry(
                        like: previous, key: [1], value: ByteReader(writer.bytes), version: version, registeredAt: 6,
                        lease: lease, ownLease: own, revisions: revisions)
                else { continue }
                count += 1
                #expect(twin == whole && twin.entry.deadlineSlot == whole.entry.deadlineSlot)
                #expect(twin.entry.registration?.hasSameBytes(as: registration) == true, "\(registration)")
                #expect(twin.entry.identity == whole.entry.identity && twin.entry.cost == whole.entry.cost)
                #expect(
                    twin.entry.isAnswered == whole.entry.isAnswered
                        && twin.entry.isFromSource == whole.entry.isFromSource)
            }
        }
        #expect(count > 20)
    }

    @Test("An opaque entry has no registration or instance")
    func opaque() {
        let entry = Self.entry(.opaque, [1, 2])
        #expect(entry.content == .opaque)
        #expect(entry.registration == nil && entry.instance == nil && entry.indexedID == nil)
        #expect(entry.storedValue == [1, 2])
    }

    private static func entry(_ content: Content, _ stored: [UInt8]?) -> Entry {
        Entry(
            in: NamespaceBox(.default), key: [1], content: content, storedValue: stored, lease: nil,
            deadlineSlot: LeaseDeadlines.none, version: Version(hlc: 1, kind: .write, origin: 1, sequence: 1),
            createRevision: 1, modRevision: 1, putCount: 1, registeredAt: 0)
    }

    @Test("Restored leases retain their IDs, and new leases get different ones")
    func leasesAfterRestart() throws {
        let first = try Fixture()
        for number in 0..<20 { try first.register("web", "i\(number)", lease: .own(milliseconds: 1000)) }
        for number in [0, 3, 4, 19] { try first.delete(first.layout.primaryKey(service: "web", id: "i\(number)")) }
        first.registry.startJournal(maxCount: 100, isFullSnapshot: true)
        let group = try #require(first.registry.takeCommitGroup())
        var content = DurableContent()
        content.entries = group.notes.compactMap { note in
            guard case .put(let entry, let lease) = note else { return nil }
            return DurableEntry(entry, ownLease: lease)
        }
        #expect(content.entries.count == 16)

        let next = try Fixture(origin: 8)
        #expect(next.registry.restore(content, isRenamed: false) == 0)
        for number in 20..<40 { try next.register("web", "i\(number)", lease: .own(milliseconds: 1000)) }
        let leases = next.registry.instances(namespace: .default).compactMap(\.lease)
        #expect(Set(leases).count == 36)
        #expect(Set(leases).isSuperset(of: content.entries.compactMap(\.lease)))
        for entry in content.entries {
            let id = try #require(next.entry(entry.key)?.instance?.id)
            try next.registry.renew(namespace: .default, id: id)
        }
        #expect(next.inconsistency == nil)
    }
}
