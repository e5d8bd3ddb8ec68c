import RegdnsTestKit
import Testing

@testable import RegistryStore

/// Repair of diverged nodes, which have applied the same operations but hold different entries.
struct RepairTests {
    /// Copies one node's causal context to another without sending the operations.
    private static func claim(_ from: Registry, at to: Registry) throws {
        var page = SyncPage(number: 0)
        page.opening = .delta
        page.end = .complete(
            from.context().sorted.map {
                SyncOrigin(origin: $0.origin, head: $0.known.head, gaps: $0.known.gaps, floor: 0)
            })
        var session = to.beginSession()
        #expect(try to.receive(page, in: &session).isComplete)
    }

    /// Removes entries from a node without leaving tombstones.
    private static func lose(_ registry: Registry, where isLost: (Entry) -> Bool) throws {
        var page = SyncPage(number: 0)
        let context = registry.context().sorted.map {
            SyncOrigin(origin: $0.origin, head: $0.known.head, gaps: $0.known.gaps, floor: 0)
        }
        page.opening = .reset(context)
        page.live = entries(registry).filter { !isLost($0) }.map { entry in
            DotRange(origin: entry.version.origin, sequences: entry.version.sequence...entry.version.sequence)
        }
        page.end = .complete(context)
        var session = registry.beginSession()
        #expect(try registry.receive(page, in: &session).isComplete)
    }

    private static func entries(_ registry: Registry) -> [Entry] {
        registry.range(namespace: .default, lower: [], upper: nil).entries
    }

    @discardableResult
    private static func repair(_ to: Registry, from: Registry, size: Int = 3) throws -> SyncProgress {
        var session = to.beginSession(isRepair: true)
        var source = from.openSync(to: session.context, isRepair: true)
        var last: SyncProgress?
        while let page = from.nextPage(of: &source, maxOperations: size) {
            last = try to.receive(page, in: &session)
            if last?.state != .open { break }
        }
        return try #require(last)
    }

    @Test(
        "One repair followed by ordinary syncs makes diverged nodes converge",
        arguments: 0..<200 * SeededRandom.effort)
    func random(round: Int) throws {
        var random = SeededRandom(seed: UInt64(round))
        let pair = try SyncPair()
        let nodes = [pair.a, pair.b]
        for _ in 0..<60 {
            let position = random.below(2)
            let (node, other) = (nodes[position], nodes[1 - position])
            let key = node.key("k\(random.below(12))")
            switch random.below(10) {
            case 0..<4: try node.put(key, "v\(random.below(1000))")
            case 4: if node.entry(key) != nil { try node.delete(key) }
            case 5: try SyncPair.sync(node.registry, to: other.registry)
            case 6: try Self.claim(node.registry, at: other.registry)
            case 7:
                // Deliver only some operations, but mark all of them as applied.
                let pages = SyncPair.pages(node.registry, to: other.registry)
                other.registry.merge(pages.flatMap(\.operations).filter { _ in random.oneIn(2) })
                try Self.claim(node.registry, at: other.registry)
            case 8: try Self.lose(node.registry) { _ in random.oneIn(4) }
            default: pair.clock.advance(milliseconds: Int64(random.below(5)))
            }
        }
        // Make both contexts cover every operation.
        for (index, node) in nodes.enumerated() { try Self.claim(node.registry, at: nodes[1 - index].registry) }
        // A repair must leave alone operations that the other node has not seen.
        if random.oneIn(2) { try pair.b.put(pair.b.key("unheard"), "b") }
        if random.oneIn(2) { try pair.a.put(pair.a.key("news"), "a") }
        let heard = pair.a.registry.context()
        let shown = Dictionary(uniqueKeysWithValues: Self.entries(pair.a.registry).map { ($0.key, $0) })
        let before = Dictionary(uniqueKeysWithValues: Self.entries(pair.b.registry).map { ($0.key, $0.version) })
        #expect(try Self.repair(pair.b.registry, from: pair.a.registry, size: 1 + random.below(9)).isComplete)
        let after = Dictionary(uniqueKeysWithValues: Self.entries(pair.b.registry).map { ($0.key, $0) })
        for (key, entry) in after {
            let isHeard = heard.contains(origin: entry.version.origin, sequence: entry.version.sequence)
            let isShown = shown[key]?.version == entry.version
            #expect(isShown || !isHeard, "seed \(round): \(text(key))")
            // No key may revert to an older version.
            if let old = before[key] { #expect(entry.version >= old, "seed \(round): \(text(key))") }
        }
        for (key, entry) in shown where after[key] == nil {
            // The key was deleted here, so its tombstone must have a new version.
            let last = try #require(pair.b.registry.operation(namespace: .default, key: key))
            #expect(last.value == nil && last.version > entry.version, "seed \(round): \(text(key))")
            #expect(!heard.contains(origin: last.version.origin, sequence: last.version.sequence))
        }
        #expect(pair.b.inconsistency == nil, "seed \(round)")
        // An ordinary session restores what the sender had lost.
        try SyncPair.sync(pair.b.registry, to: pair.a.registry)
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        #expect(pair.a.registry.summary() == pair.b.registry.summary(), "seed \(round)")
        #expect(pair.a.keys() == pair.b.keys(), "seed \(round)")
        #expect(pair.a.inconsistency == nil, "seed \(round)")
    }

    @Test("A repair restores the receiver's own lost writes, but not operations that it never made")
    func own() throws {
        let pair = try SyncPair()
        try pair.b.put(pair.b.key("mine"), "v")
        try SyncPair.sync(pair.b.registry, to: pair.a.registry)
        try Self.lose(pair.b.registry) { _ in true }
        #expect(pair.b.keys().isEmpty)
        #expect(pair.b.registry.compare(with: pair.a.registry.digest()) == .diverged)
        #expect(try SyncPair.sync(pair.a.registry, to: pair.b.registry).isComplete)
        #expect(pair.b.keys().isEmpty)
        let lie = RemoteOperation(
            namespace: .default, key: pair.a.key("lie"),
            version: Version(hlc: 1, kind: .write, origin: 0xb2, sequence: 9),
            value: .bytes([1]))
        pair.a.registry.merge([lie])
        #expect(try Self.repair(pair.b.registry, from: pair.a.registry).isComplete)
        #expect(pair.b.keys() == [text(pair.b.key("mine"))])
        #expect(pair.b.inconsistency == nil)
    }

    @Test("A delete that the sender lost gets a new version and is persisted")
    func removal() throws {
        let pair = try SyncPair()
        try pair.a.put(pair.a.key("x"), "v")
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        try pair.b.delete(pair.b.key("x"))
        try Self.claim(pair.b.registry, at: pair.a.registry)
        #expect(pair.b.registry.compare(with: pair.a.registry.digest()) == .diverged)
        pair.b.registry.startJournal(maxCount: 10, isFullSnapshot: false)
        let position = pair.b.registry.journalPosition
        #expect(try Self.repair(pair.b.registry, from: pair.a.registry).isComplete)
        #expect(pair.b.keys().isEmpty)
        #expect(pair.b.registry.journalPosition > position)
        let group = try #require(pair.b.registry.takeCommitGroup())
        #expect(group.tombstones.map(\.version.dot) == [Dot(origin: 0xb2, sequence: 2)])
        #expect(try SyncPair.sync(pair.b.registry, to: pair.a.registry).isComplete)
        #expect(pair.a.keys().isEmpty)
        #expect(pair.a.registry.summary() == pair.b.registry.summary())
    }

    @Test("A repair does not remove an entry whose lease is running here")
    func lease() throws {
        let pair = try SyncPair()
        try pair.b.register("s", "i", lease: .own(milliseconds: 9000))
        try SyncPair.sync(pair.b.registry, to: pair.a.registry)
        try Self.lose(pair.a.registry) { _ in true }
        let progress = try Self.repair(pair.b.registry, from: pair.a.registry)
        #expect(progress.isComplete && progress.reasserted == 1 && progress.dropped == 0)
        try SyncPair.sync(pair.b.registry, to: pair.a.registry)
        #expect(pair.a.entry(id: "i") != nil)
        #expect(pair.a.registry.summary() == pair.b.registry.summary())
    }

    @Test("A repair is void if the sender has missed deletes whose tombstones the receiver has discarded")
    func forgotten() throws {
        var limits = RegistryLimits()
        limits.permanentTombstoneMilliseconds = 1000
        let pair = try SyncPair(limits: limits)
        try pair.a.put(pair.a.key("x"), "v")
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        try pair.b.delete(pair.b.key("x"))
        pair.clock.advance(milliseconds: 1001)
        pair.b.registry.expireDue()
        #expect(pair.b.registry.counts().tombstones == 0)
        let before = pair.b.registry.context()
        #expect(try Self.repair(pair.b.registry, from: pair.a.registry).state == .void)
        #expect(pair.b.keys().isEmpty && pair.b.registry.context() == before)
        // After the sender has caught up, the repair succeeds.
        try SyncPair.sync(pair.b.registry, to: pair.a.registry)
        #expect(try Self.repair(pair.b.registry, from: pair.a.registry).isComplete)
        #expect(pair.b.keys().isEmpty && pair.a.keys().isEmpty)
    }

    @Test("Repair pages are accepted only if requested, and only in order")
    func order() throws {
        let pair = try SyncPair()
        for index in 0..<9 { try pair.a.put(pair.a.key("k\(index)"), "v") }
        var source = pair.a.registry.openSync(to: pair.b.registry.context(), isRepair: true)
        var pages: [SyncPage] = []
        while let page = pair.a.registry.nextPage(of: &source, maxOperations: 2) { pages.append(page) }
        var unsolicited = pair.b.registry.beginSession()
        #expect(throws: SyncError.malformed) { try pair.b.registry.receive(pages[0], in: &unsolicited) }
        var session = pair.b.registry.beginSession(isRepair: true)
        #expect(throws: SyncError.pageTooFarAhead) { try pair.b.registry.receive(pages[1], in: &session) }
        for page in pages { try pair.b.registry.receive(page, in: &session) }
        #expect(pair.b.registry.summary() == pair.a.registry.summary())
        // An older node without repair support sends an ordinary session, which completes normally.
        var other = pair.b.registry.beginSession(isRepair: true)
        var last: SyncProgress?
        for page in SyncPair.pages(pair.a.registry, to: pair.b.registry) {
            last = try pair.b.registry.receive(page, in: &other)
        }
        #expect(last?.isComplete == true && !other.isRepairing)
    }

    @Test("A session terminates even if the sender has entries that are missing from its own context")
    func endless() throws {
        var limits = RegistryLimits()
        limits.maxOrigins = 1
        let node = try Fixture(limits: limits, node: "a", origin: 0xa1)
        node.registry.startReplicating()
        for origin in UInt64(1)...9 {
            node.registry.merge([
                RemoteOperation(
                    namespace: .default, key: node.key("k\(origin)"),
                    version: Version(hlc: 1, kind: .write, origin: origin, sequence: 1), value: .bytes([1]))
            ])
        }
        var source = node.registry.openSync(to: CausalContext(limits: limits))
        var pages = 0
        var end: SyncEnd?
        while let page = node.registry.nextPage(of: &source, maxOperations: 2) {
            pages += 1
            end = page.end
        }
        #expect(end == .void && pages < 10 * SyncSource.maxRounds)
    }
}
