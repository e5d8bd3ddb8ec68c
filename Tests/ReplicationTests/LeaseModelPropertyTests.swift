import RegdnsTestKit
import Testing

/// Checks under random faults that renewed leases survive, abandoned ones expire and all nodes converge.
@Suite(.serialized)
struct LeaseModelPropertyTests {
    /// How many seconds a renewing instance may be absent from a node while there are no faults.
    static let maxAbsence = 2.0
    /// How many seconds a stopped instance may remain while there are no faults: the lease, the grace period and
    /// replication.
    static let maxStaleness = 50.0
    /// The same limit with replayed heartbeats. They are accepted for twice the lease duration plus the clock skew, and
    /// the last one renews the lease in full.
    private static func maxReplayedStaleness(clockSpread: Double) -> Double {
        let passingOn = 3.0
        return 3 * Double(LeaseModel.lease) / 1000 + clockSpread + passingOn
    }

    private static func failure(of model: LeaseModel) -> String? {
        let maxStaleness = model.hasReplays ? maxReplayedStaleness(clockSpread: model.clockSpread) : maxStaleness
        if model.worstAbsence > maxAbsence { return "renewing and absent for \(model.worstAbsence) s" }
        if model.worstStaleness > maxStaleness { return "stopped and present for \(model.worstStaleness) s" }
        return model.isEqual() ? nil : "nodes differ in the end"
    }

    @Test("Renewed leases survive, abandoned ones expire and all nodes converge")
    func rules() throws {
        var seeds = SeededRandom(test: "lease model")
        var (absence, staleness, batches) = (0.0, 0.0, 0)
        for round in 0..<8 * SeededRandom.effort {
            let seed = seeds.next()
            let model = try LeaseModel(seed: seed, hasReplays: round % 4 == 3)
            try model.run()
            let failure = Self.failure(of: model)
            #expect(failure == nil, "lease model seed \(seed), replays \(model.hasReplays): \(failure ?? "")")
            if failure != nil { return }
            absence = max(absence, model.worstAbsence)
            staleness = max(staleness, model.worstStaleness)
            batches += model.batchesMerged
        }
        #expect(batches > 0)
        print("lease model: \(batches) batches, absent at most \(absence) s, present at most \(staleness) s")
    }

    @Test("Replayed heartbeats from a fast clock extend a lease only for a limited time")
    func replaysWithClocksApart() throws {
        let model = try LeaseModel(seed: 1_875_732_447_697_472_644, hasReplays: true)
        try model.run()
        #expect(model.clockSpread == 38)
        #expect(Self.failure(of: model) == nil)
    }

    @Test("Every planted bug is detected", arguments: LeaseModelBug.allCases)
    func plantedFaults(fault: LeaseModelBug) throws {
        for seed in 0..<UInt64(30) {
            let broken = try LeaseModel(seed: seed, fault: fault, hasReplays: fault == .oldBatchesCount)
            try broken.run()
            guard let failure = Self.failure(of: broken) else { continue }
            let sound = try LeaseModel(seed: seed, hasReplays: broken.hasReplays)
            try sound.run()
            if Self.failure(of: sound) != nil { continue }
            print("planted fault \(fault.rawValue): seed \(seed): \(failure)")
            return
        }
        Issue.record("\(fault.rawValue) was not found in 30 runs")
    }
}
