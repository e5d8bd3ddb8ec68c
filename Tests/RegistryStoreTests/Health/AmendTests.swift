import RegdnsTestKit
import Testing

@testable import RegistryStore

/// `Intent.amend` and `Intent.expire` on one node.
struct AmendTests {
    private let store: Fixture
    private let diskFull = RegistryError.unavailable(reason: "the disk is full", retryAfterSeconds: 1)

    init() throws {
        store = try Fixture()
        try store.register(.checked(), lease: .own(milliseconds: 9_000))
        store.clock.advance(milliseconds: 5_000)
    }

    @Test("An amendment has the next version, and leaves the registration time and the deadline alone")
    func amendment() throws {
        let before = try store.instance
        try store.report(.passing)
        let after = try store.instance
        #expect(after.isAnswered && after.version.hlc == before.version.hlc + 1)
        #expect(after.registeredAt == before.registeredAt && after.lease == before.lease)
        #expect(store.registry.leaseInfo(of: after)?.remainingMilliseconds == 4_000)
        #expect(try store.report(.passing).changes.isEmpty)
        try store.registry.apply([.amend(after, to: .tcp(.passing), lease: .permanent)])
        #expect(try store.instance.lease == nil && store.inconsistency == nil)
    }

    @Test("Both fail if the entry has changed or is gone", arguments: [false, true])
    func guarded(isDeleted: Bool) throws {
        let stale = try store.instance
        if isDeleted { try store.delete(stale.key) } else { try store.register(.checked(port: 81)) }
        for intent in [try Intent.amend(stale, to: .tcp(.passing)), .expire(stale)] {
            let error = refusal { try store.registry.apply([intent]) }
            if case .preconditionFailed? = error { continue }
            Issue.record("expected a failed precondition, got \(String(describing: error))")
        }
    }

    @Test("A permanent entry expires with its own timestamp, and a put in the same batch beats that")
    func expiry() throws {
        let operation = RemoteOperation(
            namespace: .default, key: [1], version: Version(hlc: 1 << 62, kind: .write, origin: 9, sequence: 1),
            value: .bytes([1]))
        _ = store.registry.merge([operation])
        let entry = try #require(store.entry([1]))
        let changes = try store.registry.apply([
            .expire(entry), .put(namespace: .default, key: [1], value: .bytes([2]), lease: .permanent),
        ]).changes
        #expect(changes[0].kind == .expiry && changes[0].version.hlc == 1 << 62)
        #expect(changes[1].version > changes[0].version)
    }

    @Test(
        "Both are accepted with a full disk or a wrong clock, but not with a client's write", arguments: [false, true])
    func whileWritesAreRejected(isFenced: Bool) throws {
        if isFenced {
            store.registry.setFence(WriteFence(offsetMilliseconds: 90_000))
        } else {
            store.registry.setPersistenceFailure(diskFull, sameValuePutsThrough: 0)
        }
        let amendment = try Intent.amend(store.instance, to: .tcp(.passing))
        for other in [store.registration("web", "j"), .drain(.instance(id: "i"))] {
            #expect(refusal { try store.registry.apply([amendment, other]) } != nil)
        }
        _ = try store.registry.transact([.intent(amendment)])
        try store.registry.apply([.expire(store.instance)])
        #expect(store.entry(id: "i") == nil && store.inconsistency == nil)
    }

    @Test("A full disk also accepts reports, and Consul records along with an amendment, until shutdown")
    func companions() throws {
        store.registry.startReplicating()
        store.registry.setPersistenceFailure(diskFull)
        let consul = Namespace.default.with(.consul)
        let record = Intent.put(namespace: consul, key: [1], value: .bytes([1]), lease: .permanent)
        #expect(refusal { try store.registry.apply([record]) } == diskFull)
        try store.registry.apply([
            .amend(store.instance, to: .tcp(.passing)), record, .delete(namespace: consul, key: [2]),
        ])
        try store.put(Array("report/i/ttl".utf8), "{}", namespace: Namespace.default.with(.health))
        store.registry.setPersistenceFailure(diskFull, acceptsHealthUpdates: false)
        #expect(refusal { try store.report(.critical) } == diskFull)
    }

    @Test("An amendment ignores quotas")
    func quotas() throws {
        var limits = RegistryLimits()
        limits.maxMemoryBytes = 2_000
        let store = try Fixture(limits: limits)
        try store.register(.checked())
        try store.report(.critical, output: String(repeating: "x", count: 2_000))
        #expect(store.registry.counts().entryBytes > limits.maxMemoryBytes)
    }

    @Test("Raw bytes can be amended, but an etcd client's value cannot become a registration")
    func rawValues() throws {
        let key = store.key("web/raw")
        let revision = try store.put(key, #"{"host":"10.0.0.1"}"#).revision
        func amend(_ value: PutValue) throws {
            try store.registry.apply([.amend(namespace: .default, key: key, value: value, modRevision: revision)])
        }
        #expect(refusal { try amend(.registration(.checked())) } != nil)
        try amend(.bytes([1]))
        #expect(store.entry(key)?.storedValue == [1])
    }

    @Test("A mirror plans guarded writes, resolves health in puts, and retains the registration time")
    func mirror() throws {
        let mirror = Registry(
            layout: store.layout, node: "n", origin: 1, clock: store.clock.registryClock, isMirror: true)
        let key = store.layout.primaryKey(service: "web", id: "i")
        func write(_ intent: Intent, revision: Int64, expectsGuard: Bool) throws -> Entry {
            if case .put(_, let value?, _, _, _, let isGuarded)? = try mirror.plan([intent]).first {
                #expect(isGuarded == expectsGuard)
                let stored = MirroredValue(
                    key: key, value: value, lease: nil, createRevision: 1, modRevision: revision, putCount: revision)
                mirror.mirror([.put(stored)], revision: revision)
            }
            store.clock.advance(milliseconds: 1_000)
            return try #require(mirror.entry(namespace: .default, key: key))
        }
        let put = Intent.put(namespace: .default, key: key, value: .registration(.checked()), lease: .permanent)
        let first = try write(put, revision: 1, expectsGuard: false)
        #expect(!first.isAnswered && first.health?.node == "n")
        #expect(try write(.amend(first, to: .tcp(.passing)), revision: 2, expectsGuard: true).isAnswered)
        let last = try write(put, revision: 3, expectsGuard: false)
        #expect(last.isAnswered && last.registeredAt == first.registeredAt)
        var isGuardedDelete = false
        if case .delete(_, true)? = try mirror.plan([.expire(last)]).first { isGuardedDelete = true }
        #expect(isGuardedDelete && mirror.inconsistency == nil)
    }
}
