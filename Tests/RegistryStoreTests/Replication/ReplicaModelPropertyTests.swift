import RegdnsTestKit
import Testing

@testable import RegistryStore

/// The replication guarantees under random schedules: no write is lost, no delete is undone, and all nodes converge.
@Suite(.serialized)
struct ReplicaModelPropertyTests {
    @Test("Replication invariants hold under loss, partitions, crashes, clock skew and tombstone expiry")
    func rules() throws {
        var seeds = SeededRandom(test: "replica model")
        var (sessions, resets, late, batches) = (0, 0, 0, 0)
        let runs = 16 * SeededRandom.effort
        for _ in 0..<runs {
            let seed = seeds.next()
            let model = try ReplicaModel(seed: seed)
            do {
                try model.run()
            } catch {
                Issue.record("model seed \(seed): \(error)")
                return
            }
            sessions += model.sessionsCompleted
            resets += model.resets
            late += model.hasLateArrival ? 1 : 0
            batches += model.batchesMerged
        }
        let seen = "\(sessions) sessions, \(resets) resets, \(batches) batches"
        print("replica model: \(seen), \(late) of \(runs) runs set aside")
        #expect(sessions > 100 && batches > 100)
        // Runs with a late arrival prove nothing, so they must be rare.
        #expect(late * 4 < runs)
    }

    @Test("A restarted owner that expires a late rewrite of its own entry violates no invariant")
    func lateRewrite() throws { try ReplicaModel(seed: 12_660_354_278_388_666_009).run() }

    @Test("A delete that reaches a renewing owner only through a reset is a late arrival")
    func lateDelete() throws {
        let model = try ReplicaModel(seed: 4_481_905_255_272_998_709)
        try model.run()
        #expect(model.hasLateArrival && model.now == 859)
    }

    @Test("Every planted fault is detected", arguments: ModelFault.allCases)
    func plantedFaults(fault: ModelFault) throws {
        // Discarded tombstones only matter if partitions outlast them. A run without the fault may then fail too, in
        // which case the seed is skipped.
        let hasLongPartitions = fault == .noFloor || fault == .holesIgnored
        for seed in 0..<UInt64(1000) {
            let broken = try ReplicaModel(seed: seed, fault: fault, hasLongPartitions: hasLongPartitions)
            do {
                try broken.run()
            } catch let failure as ModelFailure {
                let sound = try ReplicaModel(seed: seed, hasLongPartitions: hasLongPartitions)
                do {
                    try sound.run()
                } catch {
                    continue
                }
                print("planted fault \(fault.rawValue): seed \(seed): \(failure)")
                return
            }
        }
        Issue.record("\(fault.rawValue) was not found in 1000 runs")
    }
}
