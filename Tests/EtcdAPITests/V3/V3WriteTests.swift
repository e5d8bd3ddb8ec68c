import EtcdMessages
import FoundationEssentials
import GRPC
import NIOCore
import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdAPI

@Suite("v3: writing")
struct V3WriteTests {
    private let api: V3Fixture

    init() throws { api = try V3Fixture() }

    @Test("Every put creates a revision, even an identical one, and versions count from creation")
    func numbers() throws {
        for revision in 2...4 as ClosedRange<Int64> {
            #expect(try api.put("a", "same").header.revision == revision)
        }
        let found = try #require(try api.range("a").kvs.first)
        #expect((found.createRevision, found.modRevision, found.version) == (2, 4, 3))
        try api.delete("a")
        try api.put("a", "new")
        let again = try #require(try api.range("a").kvs.first)
        #expect((again.createRevision, again.modRevision, again.version) == (6, 6, 1))
    }

    @Test("The previous value is returned only with prev_kv")
    func previous() throws {
        #expect(!(try api.put("a", "1") { $0.prevKv = true }.hasPrevKv))
        #expect(try api.put("a", "2") { $0.prevKv = true }.prevKv.text == "a=1")
        #expect(!(try api.put("a", "3").hasPrevKv))
        #expect(try api.delete("a", prevKv: true).prevKvs.map(\.text) == ["a=3"])
        #expect(try api.delete("a", prevKv: true).deleted == 0)
    }

    struct Flags: Sendable, CustomTestStringConvertible {
        let value: String
        let lease: Int64
        let ignoreValue: Bool
        let ignoreLease: Bool
        let exists: Bool
        let error: GRPCStatus?
        var testDescription: String {
            "'\(value)' lease \(lease) ignore value \(ignoreValue) lease \(ignoreLease) exists \(exists)"
        }
    }

    static let flagCases = [
        Flags(value: "", lease: 0, ignoreValue: true, ignoreLease: false, exists: false, error: .keyNotFound),
        Flags(value: "", lease: 9, ignoreValue: true, ignoreLease: false, exists: false, error: .leaseNotFound),
        Flags(value: "x", lease: 0, ignoreValue: true, ignoreLease: false, exists: true, error: .valueProvided),
        Flags(value: "x", lease: 0, ignoreValue: false, ignoreLease: true, exists: false, error: .keyNotFound),
        Flags(value: "x", lease: 9, ignoreValue: false, ignoreLease: true, exists: true, error: .leaseProvided),
        Flags(value: "x", lease: 9, ignoreValue: false, ignoreLease: false, exists: true, error: .leaseNotFound),
        Flags(value: "", lease: 0, ignoreValue: true, ignoreLease: true, exists: true, error: nil),
        Flags(value: "x", lease: 0, ignoreValue: false, ignoreLease: true, exists: true, error: nil),
    ]

    @Test("ignore_value and ignore_lease behave as in etcd", arguments: flagCases)
    func keeping(_ flags: Flags) throws {
        if flags.exists { try api.put("k", "old") }
        let before = api.registry.revision
        let result = Result { () throws(GRPCStatus) in
            try api.put("k", flags.value, lease: flags.lease) { request in
                request.ignoreValue = flags.ignoreValue
                request.ignoreLease = flags.ignoreLease
            }
        }
        switch result {
        case .success:
            #expect(flags.error == nil)
            let value = try #require(try api.range("k").kvs.first).text
            #expect(value == (flags.ignoreValue ? "k=old" : "k=\(flags.value)"))
        case .failure(let error):
            #expect(error == flags.error)
            #expect(api.registry.revision == before)
        }
    }

    @Test("Deletes by key, by prefix and to the end each use one revision")
    func delete() throws {
        for key in ["a", "a/1", "a/2", "b"] { try api.put(key, "v") }
        #expect(try api.delete("a/", "a0").deleted == 2)
        #expect(try api.delete("a/", "a0").header.revision == 6)
        #expect(try api.delete("b", "a").deleted == 0)
        #expect(try api.delete("a", "\\0", prevKv: true).prevKvs.map(\.text) == ["a=v", "b=v"])
        #expect(throws: GRPCStatus.emptyKey) { try api.delete("") }
    }

    @Test("Write requests have the same size limit as in etcd", arguments: [(0, true), (1, false)])
    func size(excess: Int, isTaken: Bool) throws {
        var request = EtcdPutRequest.put("big")
        // The request's other fields and etcd's overhead take 26 bytes (measured).
        request.value = Data(repeating: 120, count: KVService.maxRequestBytes - 26 + excess)
        let bytes = try Messages.write(request).readableBytes
        if isTaken {
            #expect(throws: Never.self) { try api.v3.kv.put(request, bytes: bytes) }
        } else {
            #expect(throws: GRPCStatus.requestTooLarge) { try api.v3.kv.put(request, bytes: bytes) }
        }
    }

    @Test("The hand-written put decoder agrees with SwiftProtobuf on any input")
    func putsAsBytes() throws {
        var random = SeededRandom(test: "puts")
        for _ in 0..<(500 * SeededRandom.effort) {
            var request = EtcdPutRequest()
            if random.oneIn(2) { request.key = Data(random.bytes(upTo: 200)) }
            if random.oneIn(2) { request.value = Data(random.bytes(upTo: 200)) }
            if random.oneIn(2) { request.lease = random.oneIn(2) ? -7 : Int64(random.below(1 << 40)) }
            (request.prevKv, request.ignoreLease) = (random.oneIn(2), random.oneIn(2))
            var bytes = Array(try Messages.write(request).readableBytesView)
            if random.oneIn(2), !bytes.isEmpty { bytes[random.below(bytes.count)] = UInt8(random.below(256)) }
            if random.oneIn(4) { bytes += random.bytes(upTo: 5) }
            let expected = Result { WirePut(try Messages.read(ByteBuffer(bytes: bytes))) }
            let found = Result { try WirePut.read(ByteBuffer(bytes: bytes)) }
            #expect(String(describing: found) == String(describing: expected), "seed \(random.seed)")
        }
    }

    @Test("A full store returns etcd's no-space error, and an overlong key is an invalid argument")
    func full() throws {
        var limits = RegistryLimits()
        limits.maxEntries = 1
        let small = try V3Fixture(limits: limits)
        try small.put("a", "1")
        #expect(throws: GRPCStatus.noSpace) { try small.put("b", "1") }
        let error = #expect(throws: GRPCStatus.self) {
            try api.put(String(repeating: "k", count: api.registry.limits.maxKeyBytes + 1))
        }
        #expect(error?.code == .invalidArgument)
    }
}
