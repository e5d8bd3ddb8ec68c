import Testing

@testable import RegistryStore

/// Which nodes override a peer's expiry.
extension MergeTests {
    @Test("The owner of a running lease overrides a remote expiry with a rewrite, but accepts a delete")
    func reassert() throws {
        for kind in [OperationKind.expiry, .delete] {
            var core = try Self.store()
            let layout = core.layout
            let key = layout.primaryKey(service: "s", id: "i")
            let registration = Registration(
                host: .ipv4(1),
                instance: InstanceAttributes(service: "s", id: "i", endpointType: "tcp", endpoint: "0.0.0.1"))
            let intent = Intent.put(
                namespace: .default, key: key, value: .registration(registration), lease: .own(milliseconds: 1000))
            let version = try core.apply([intent], now: Self.now).receipt.changes[0].version
            var expiry = RemoteOperation(
                namespace: .default, key: key, version: Version(hlc: version.hlc, kind: kind, origin: 1, sequence: 1),
                value: nil)
            let outcome = core.merge([expiry], now: Self.now)
            if kind == .delete {
                #expect(outcome.receipt.changes.map(\.kind) == [.delete])
                #expect(core.leases.count == 0)
                continue
            }
            #expect(outcome.receipt.changes.map(\.kind) == [.write])
            #expect(outcome.receipt.changes[0].version > expiry.version)
            #expect(core.leases.count == 1)
            // Once the lease has also expired here, the expiry applies.
            expiry.version.hlc = outcome.receipt.changes[0].version.hlc
            expiry.version.sequence = 2
            let late = Moment(monotonic: 2000, unix: Self.now.unix + 1000)
            let last = core.merge([expiry], now: late).receipt.changes.map(\.kind)
            #expect(last == [.expiry])
        }
    }

    @Test("A node that forwarded a heartbeat overrides a remote expiry and owns the lease from that heartbeat")
    func reassertForwarded() throws {
        for (kind, pause) in [(OperationKind.expiry, 4000), (.expiry, 10_000), (.delete, 4000)] {
            var core = try Self.store()
            core.forwarding = HeartbeatQueue(maxHeartbeats: 10)
            let version = Version(hlc: 5 << 16, kind: .write, origin: 1, sequence: 1)
            _ = core.merge([Self.leased("a", version, ownerNode: "there")], now: Self.now)
            let heartbeat = Moment(monotonic: Self.now.monotonic + 7000, unix: Self.now.unix + 7000)
            _ = try core.keepAlive(LeaseID(5), in: .default, now: heartbeat)
            #expect(core.forwarding?.waiting.count == 1)
            let later = Moment(
                monotonic: heartbeat.monotonic + Int64(pause), unix: heartbeat.unix + Int64(pause))
            let end = Version(hlc: 5 << 16 | 3, kind: kind, origin: 2, sequence: 1)
            let change = try #require(core.merge([Self.operation("a", end)], now: later).receipt.changes.first)
            guard kind == .expiry, pause < 10_000 else {
                #expect(change.kind == kind, "\(kind) after \(pause) ms")
                continue
            }
            #expect(change.kind == .write && change.version > end)
            let slot = try #require(core.leases.slot(of: LeaseID(5)))
            #expect(core.leases.isOwnedLocally(slot))
            #expect(core.leases.deadlines.deadline(slot) == heartbeat.monotonic + 10_000)
        }
    }

    @Test("A third node overrides only a cut-off node's expiry of a lease whose owner stayed in contact")
    func expiryByCutOffNode() throws {
        let now = Moment(monotonic: 100_000, unix: Self.now.unix)
        let cases: [(kind: OperationKind, owner: Int64?, writer: Int64?, stays: Bool)] = [
            (.expiry, 0, nil, true), (.expiry, 0, 99_000, true), (.expiry, 80_000, 99_000, true),
            (.expiry, 0, 0, false), (.expiry, nil, nil, false), (.expiry, 98_000, 99_000, false),
            (.delete, 0, nil, false),
        ]
        for test in cases {
            var core = try Self.store()
            let version = Version(hlc: 5 << 16, kind: .write, origin: 1, sequence: 1)
            _ = core.merge([Self.leased("a", version, ownerNode: "there")], now: now)
            core.seniority.byName = [core.leases.node: 0]
            core.seniority.byName["there"] = test.owner
            core.seniority.byOrigin[2] = test.writer
            let end = Version(hlc: 5 << 16, kind: test.kind, origin: 2, sequence: 1)
            let changes = core.merge([Self.operation("a", end)], now: now).receipt.changes
            #expect(changes.map(\.kind) == (test.stays ? [] : [test.kind]), "\(test)")
            let owner = core.leases.slot(of: LeaseID(5)).map { core.leases.ownerNodeName($0) }
            #expect(owner == (test.stays ? "there" : nil), "\(test)")
        }
    }
}
