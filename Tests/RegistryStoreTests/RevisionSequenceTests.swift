import RegdnsTestKit
import Testing

@testable import RegistryStore

@Suite("Revision sequence")
struct RevisionSequenceTests {
    private static let exact: Int64 = 1 << 53

    private func node(_ clock: VirtualClock, marker: UInt8) throws -> Fixture {
        let fixture = try Fixture(node: "n\(marker)", origin: UInt64(marker) + 1, clock: clock)
        fixture.registry.beginRevisions(at: clock.registryClock.unixMilliseconds(), marker: marker)
        return fixture
    }

    @Test("A standalone node starts from the clock and increments by one")
    func alone() throws {
        let node = try node(VirtualClock(), marker: 0)
        let first = node.registry.revision
        #expect(String(first).count == 12)
        for step in 1...3 { #expect(try node.put(node.key("a"), "\(step)").revision == first + Int64(step)) }
        #expect(node.registry.status(ofRevision: first) == .known)
        #expect(node.registry.status(ofRevision: first + 3) == .known)
        // As in etcd, clients may watch from a future revision.
        #expect(
            node.registry.status(ofRevision: first + 9) == .future && node.registry.canFollow(fromRevision: first + 9))
        #expect(node.registry.status(ofRevision: first - 1) == .unknown)
        #expect(!node.registry.canFollow(fromRevision: first - 1))
    }

    @Test(
        "A client that moves between nodes never waits on another node's revision and can always resume",
        arguments: 0..<10 * SeededRandom.effort)
    func wandering(round: Int) throws {
        var random = SeededRandom(test: "wandering client \(round)")
        let clock = VirtualClock()
        let nodes = try [3, 200, 255].map { try node(clock, marker: $0) }
        var givers: [Int64: Int] = [:]
        // Like confd, the client remembers the highest revision that it has seen and watches from the next one.
        var (greatest, current) = (nodes[0].registry.revision, 0)
        for step in 0..<500 {
            let writer = random.below(nodes.count)
            for change in 0..<random.below(150) / 2 {
                let before = nodes[writer].registry.revision
                let given = try nodes[writer].put(nodes[writer].key("k"), "\(step) \(change)").revision
                #expect(given > before && given < Self.exact && givers[given] == nil, "seed \(random.seed)")
                givers[given] = writer
            }
            clock.advance(milliseconds: Int64(random.below(1_500)))
            let next = random.below(4) == 0 ? random.below(nodes.count) : current
            let registry = nodes[next].registry
            let canFollow = registry.canFollow(fromRevision: greatest + 1)
            #expect(canFollow == (next == current), "seed \(random.seed), step \(step)")
            if !canFollow {
                let issued = registry.revision(above: greatest + 1)
                #expect(issued > greatest + 1 && issued < Self.exact && issued == registry.revision)
                #expect(registry.canFollow(fromRevision: issued + 1))
                greatest = issued
            }
            current = next
            greatest = max(greatest, registry.revision)
        }
    }

    @Test(
        "Revisions issued by others while a node was down are foreign, even with the same marker",
        arguments: [0, 9] as [UInt8])
    func away(marker: UInt8) throws {
        let clock = VirtualClock()
        let (node, other) = (try node(clock, marker: 9), try node(clock, marker: 9))
        let last = try node.put(node.key("a"), "1").revision
        clock.advance(milliseconds: 5_000)
        let foreign = try other.put(other.key("a"), "2").revision
        clock.advance(milliseconds: 5_000)
        node.registry.beginRevisions(at: 1, marker: marker)
        #expect(node.registry.revision > foreign && !node.registry.canFollow(fromRevision: foreign + 1))
        #expect(node.registry.canFollow(fromRevision: last + 1))
    }

    @Test("A later change has a higher revision, whichever node makes it")
    func common() throws {
        let clock = VirtualClock()
        let nodes = try [250, 7].map { try node(clock, marker: $0) }
        var last: Int64 = 0
        for step in 0..<20 {
            clock.advance(milliseconds: 1_000)
            let given = try nodes[step % 2].put(nodes[step % 2].key("k"), "\(step)").revision
            #expect(given > last)
            last = given
        }
    }

    @Test("The previous release's revisions are rejected with a higher one, and implausible ones are ignored")
    func foreign() throws {
        let clock = VirtualClock()
        let count = clock.registryClock.unixMilliseconds() - 1_577_836_800_000 + 250_000
        for marker in [0, 5, 255] as [UInt8] {
            for old in [1, 5, 128, 255] as [Int64] {
                let registry = try node(clock, marker: marker).registry
                #expect(!registry.canFollow(fromRevision: old << 45 | count))
                #expect(registry.revision(above: old << 45 | count) > old << 45 | count)
                #expect(registry.revision < Self.exact)
            }
            for number in [Self.exact - 1, Self.exact, .max] {
                let registry = try node(clock, marker: marker).registry
                let before = registry.revision
                #expect(!registry.canFollow(fromRevision: number))
                #expect(registry.revision(above: number) == before)
            }
        }
    }

    @Test("A badly wrong clock does not exhaust the revision space", arguments: [Int64.min, -1, 0, 1 << 50, .max])
    func clocks(unixMilliseconds: Int64) throws {
        for marker in [0, 1, 255] as [UInt8] {
            let revision = ClusterRevisions.next(
                after: 0, marker: marker, timeSlot: .whole, unixMilliseconds: unixMilliseconds)
            #expect(revision > 0 && revision < Self.exact && ClusterRevisions.marker(of: revision) == marker)
            let fixture = try Fixture()
            fixture.registry.beginRevisions(at: unixMilliseconds, marker: 0)
            #expect(fixture.registry.revision > 0 && fixture.registry.revision <= 1 << 44)
        }
    }

    @Test("Revisions keep increasing when a node joins or leaves a cluster")
    func moves() throws {
        let clock = VirtualClock()
        let node = try node(clock, marker: 0)
        for marker in [9, 0, 10, 9, 0] as [UInt8] {
            let before = node.registry.revision
            node.registry.beginRevisions(at: 1, marker: marker)
            #expect(node.registry.revision > before)
            #expect(node.registry.canFollow(fromRevision: before) && node.registry.canFollow(fromRevision: before + 1))
            #expect(try node.put(node.key("a"), "\(marker)").revision > before)
        }
    }

    @Test(
        "Nodes with the same marker in different time slots never accept each other's revisions", arguments: [2, 3, 17])
    func timeSlots(count: Int) throws {
        var random = SeededRandom(test: "revision lanes \(count)")
        let clock = VirtualClock()
        let nodes = try (0..<count).map { _ in try node(clock, marker: 9) }
        // Without time slots, they issue the same numbers.
        #expect(nodes[0].registry.revision == nodes[1].registry.revision)
        for (index, node) in nodes.enumerated() {
            node.registry.setRevisionTimeSlot(RevisionTimeSlot(index: index, of: count))
        }
        var issued = nodes.map { [$0.registry.revision] }
        for step in 0..<30 {
            let writer = random.below(count)
            // Some bursts do not fit in one second.
            for change in 0..<random.below(step.isMultiple(of: 5) ? 150 : 4) {
                issued[writer].append(try nodes[writer].put(nodes[writer].key("k"), "\(step) \(change)").revision)
            }
            clock.advance(milliseconds: Int64(random.below(1_500)))
        }
        for (issuer, revisions) in issued.enumerated() {
            #expect(zip(revisions, revisions.dropFirst()).allSatisfy(<), "seed \(random.seed)")
            for (index, node) in nodes.enumerated() {
                let followed = revisions.count { node.registry.canFollow(fromRevision: $0 + 1) }
                #expect(followed == (index == issuer ? revisions.count : 0), "seed \(random.seed)")
            }
        }
        // A rejected client can list again and resume.
        let foreign = try #require(issued.joined().max())
        for node in nodes {
            let revision = node.registry.revision(above: foreign + 1)
            #expect(revision > foreign && node.registry.canFollow(fromRevision: revision + 1))
        }
    }
}
