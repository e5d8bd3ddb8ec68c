import EtcdMessages
import GRPC
import RegistryStore
import Testing

@testable import EtcdAPI

/// Tests the transactions that a gossiping node rejects and a single node evaluates.
@Suite("v3: comparisons in a cluster")
struct V3LockTests {
    static let lease: Int64 = 0x1234_abcd
    static let name = "/skydns/local/skydns/web/1"
    static let exists = EtcdCompare.compare("a", .version, .greater, .version(0))
    /// The transactions that are rejected even with `--etcd-compare local`.
    static let locks: Set = ["a lock", "a lock among names", "a lock among names, around"]

    /// Sample transactions, and whether a gossiping node may evaluate each.
    static let transactions: [(what: String, request: EtcdTxnRequest, isServed: Bool)] = [
        ("plain writes", .txn(then: [.put("/locks/a", lease: lease), .delete("/locks/b")]), true),
        ("a name created once", .txn(if: [.absent(name)], then: [.put(name, lease: lease)]), true),
        ("a name compared and read", .txn(if: [.absent(name)], then: [.range("/locks/a")]), true),
        ("all names compared", .txn(if: [.compare("/skydns/", to: "/skydns0", .mod, .less, .modRevision(9))]), true),
        (
            "plain writes beside a comparison of names",
            .txn(then: [.put("/locks/a"), .txn(if: [.absent(name)], then: [.put(name)])]), true
        ),
        ("a lock", .txn(if: [.absent("/locks/a")], then: [.put("/locks/a", lease: lease)]), false),
        ("a lock without a lease", .txn(if: [.absent("/locks/a")], then: [.put("/locks/a")]), false),
        (
            "a lock among names",
            .txn(if: [.absent("/skydns/l/1234abcd")], then: [.put("/skydns/l/1234abcd", lease: lease)]), false
        ),
        ("version", .txn(if: [.compare("a", .version, .greater, .version(1))], then: [.put("a")]), false),
        (
            "create revision", .txn(if: [.compare("a", .create, .notEqual, .createRevision(7))], then: [.put("a")]),
            false
        ),
        ("mod revision", .txn(if: [.compare("a", .mod, .less, .modRevision(7))], then: [.put("a")]), false),
        ("value", .txn(if: [.compare("a", .value, .equal, .value("free".data))], then: [.put("a")]), false),
        ("lease", .txn(if: [.compare("a", .lease, .equal, .lease(0))], then: [.put("a")]), false),
        ("who holds it", .txn(if: [.compare("a", .create, .equal, .createRevision(7))], then: [.range("a")]), false),
        ("absence without a write", .txn(if: [.absent("a")]), true),
        ("a put if a name exists", .txn(if: [.absent(name)], else: [.put("a")]), true),
        ("update if it exists", .txn(if: [exists], then: [.put("a", lease: lease)], else: [.range("a")]), true),
        ("update unless it is absent", .txn(if: [.absent("a")], else: [.put("a", lease: lease)]), true),
        (
            "existence by revision",
            .txn(
                if: [
                    .compare("a", .create, .greater, .createRevision(0)),
                    .compare("b", .mod, .notEqual, .modRevision(0)),
                ], then: [.put("a"), .delete("c")]), true
        ),
        ("delete if it exists", .txn(if: [exists], then: [.delete("a")]), true),
        ("create unless it exists", .txn(if: [exists], else: [.put("a")]), false),
        ("create unless it exists, nested", .txn(if: [exists], else: [.txn(then: [.put("a")])]), false),
        ("existence and absence", .txn(if: [exists, .absent("b")], then: [.put("b")]), false),
        ("claiming a token", .txn(if: [exists], then: [.delete("a"), .put("owner")]), false),
        ("create by mod revision", .txn(if: [.compare("a", .mod, .equal, .modRevision(0))], then: [.put("a")]), false),
        ("more than the names", .txn(if: [.compare("/skydns/", to: "/skydns1", .mod, .less, .modRevision(9))]), false),
        ("all keys from a name on", .txn(if: [.compare(name, to: "\0", .version, .equal, .version(1))]), false),
        ("a name beside the prefix", .txn(if: [.absent("/skydnsx")], then: [.put("/skydnsx")]), false),
        ("a name that guards a lock", .txn(if: [.absent(name)], then: [.put(name), .put("/locks/a")]), false),
        (
            "a name that guards a removal",
            .txn(if: [.compare(name, .mod, .equal, .modRevision(7))], then: [.delete("/skydns", "/skyfall")]), false
        ),
        ("a lock that guards a name", .txn(if: [.absent("/locks/a")], then: [.put(name)]), false),
        ("within", .txn(then: [.txn(if: [.absent("a")], then: [.put("a")])]), false),
        ("around", .txn(if: [.absent(name)], then: [.txn(then: [.txn(then: [.put("a")])])]), false),
        (
            "a lock among names, around",
            .txn(if: [.absent("/skydns/l/1234abcd")], then: [.txn(then: [.put("/skydns/l/1234abcd", lease: lease)])]),
            false
        ),
    ]

    @Test(
        "A gossiping node rejects transactions that nodes could evaluate differently", arguments: transactions.indices)
    func refusal(index: Int) throws {
        let (what, request, isServed) = Self.transactions[index]
        let isLock = Self.locks.contains(what)
        for (isGossipEnabled, comparesLocally) in [(false, false), (true, false), (true, true)] {
            var configuration = EtcdV3Configuration()
            configuration.isGossipEnabled = isGossipEnabled
            configuration.comparesLocally = comparesLocally
            let api = try V3Fixture(configuration: configuration)
            _ = try api.grant(60, id: Self.lease)
            let before = api.registry.revision
            if isGossipEnabled && (comparesLocally ? isLock : !isServed) {
                let status: GRPCStatus = isLock ? .locksRefused : .comparisonRefused
                #expect(throws: status, "\(what)") { try api.v3.kv.txn(request) }
                #expect(api.registry.revision == before && api.v3.counters.locksRefused == 1, "\(what)")
            } else {
                _ = try api.v3.kv.txn(request)
            }
        }
    }
}
