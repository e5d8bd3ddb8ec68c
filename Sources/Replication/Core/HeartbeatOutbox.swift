import RegistryStore

/// Forwards heartbeats to the lease owners. They are collected briefly, sent in batches of one packet each, retried
/// until acknowledged and finally abandoned.
struct HeartbeatOutbox: Sendable {
    /// The unsent heartbeats for each node, with their arrival times. Sorted by target name, bytewise.
    private var waiting: [(target: String, heartbeats: [LeaseID: Int64])] = []
    private var inFlight: [Batch] = []
    private var nextBatch: UInt64 = 1
    private var nextSend: Int64 = .min

    private struct Batch: Sendable {
        let number: UInt64
        let target: String
        /// Each lease with the arrival time of its heartbeat.
        let heartbeats: [(id: LeaseID, at: Int64)]
        let sentAt: Int64
        var repeats = 0

        func renewals(at now: Int64) -> [RenewFrame.Renewal] {
            heartbeats.map { RenewFrame.Renewal(id: $0.id, ageMilliseconds: max(0, now &- $0.at)) }
        }
    }

    /// The result of one tick.
    struct TickResult {
        var frames: [LeaseEffect] = []
        /// The heartbeats of batches that timed out. This node takes over their leases.
        var abandoned: [RenewFrame.Renewal] = []
        /// The number of batches that were first sent, retried and abandoned.
        var batches = 0
        var repeats = 0
        var unanswered = 0
    }

    /// Queues a heartbeat. Returns false if too many batches are unacknowledged.
    mutating func add(
        _ heartbeat: ForwardedHeartbeat, for target: String, _ settings: LeaseManagerSettings
    ) -> Bool {
        guard inFlight.count < settings.maxBatchesInFlight else { return false }
        guard let index = waiting.firstIndex(where: { sameName($0.target, target) }) else {
            waiting.append((target, [heartbeat.id: heartbeat.at]))
            waiting.sort { precedes($0.target, $1.target) }
            return true
        }
        waiting[index].heartbeats[heartbeat.id] = heartbeat.at
        return true
    }

    /// Completes a batch and returns the heartbeats that its target refused. Responses from any other node are ignored.
    mutating func complete(
        _ number: UInt64, by sender: String, refused: [LeaseID], now: Int64
    ) -> [RenewFrame.Renewal] {
        guard let index = inFlight.firstIndex(where: { $0.number == number && sameName($0.target, sender) }) else {
            return []
        }
        let refused = Set(refused)
        return inFlight.remove(at: index).renewals(at: now).filter { refused.contains($0.id) }
    }

    mutating func tick(_ now: Moment, _ settings: LeaseManagerSettings) -> TickResult {
        var result = TickResult()
        retryBatches(now, settings, &result)
        guard now.monotonic >= nextSend else { return result }
        for (index, (target, heartbeats)) in waiting.enumerated() {
            let oldestFirst = heartbeats.sorted { ($0.value, $0.key) < ($1.value, $1.key) }.map {
                (id: $0.key, at: $0.value)
            }
            // The ages grow while a batch is retried.
            let parts = LeaseList.split(oldestFirst, limit: settings.maxBatchesPerTick) {
                now.monotonic &- $0.at &+ settings.adoptAfter
            }
            for part in parts {
                let batch = Batch(number: nextBatch, target: target, heartbeats: part, sentAt: now.monotonic)
                nextBatch += 1
                inFlight.append(batch)
                result.batches += 1
                result.frames.append(Self.send(batch, now))
            }
            let rest = oldestFirst.dropFirst(parts.reduce(0) { $0 + $1.count })
            waiting[index].heartbeats = Dictionary(uniqueKeysWithValues: rest.map { ($0.id, $0.at) })
        }
        waiting.removeAll { $0.heartbeats.isEmpty }
        if waiting.isEmpty { nextSend = now.monotonic &+ settings.batchInterval }
        return result
    }

    private mutating func retryBatches(_ now: Moment, _ settings: LeaseManagerSettings, _ result: inout TickResult) {
        for index in inFlight.indices {
            let age = now.monotonic &- inFlight[index].sentAt
            let due = settings.repeats.prefix { $0 <= age }.count
            guard due > inFlight[index].repeats, age < settings.adoptAfter else { continue }
            inFlight[index].repeats = due
            result.repeats += 1
            result.frames.append(Self.send(inFlight[index], now))
        }
        for batch in inFlight where now.monotonic &- batch.sentAt >= settings.adoptAfter {
            result.unanswered += 1
            result.abandoned += batch.renewals(at: now.monotonic)
        }
        inFlight.removeAll { now.monotonic &- $0.sentAt >= settings.adoptAfter }
    }

    private static func send(_ batch: Batch, _ now: Moment) -> LeaseEffect {
        // A hybrid timestamp: 48 bits of Unix milliseconds, then a 16-bit counter of zero.
        let hlc = UInt64(min(max(now.unix, 0), 1 << 48 - 1)) << 16
        return .send(
            Frame(.renew(RenewFrame(batch: batch.number, hlc: hlc, renewals: batch.renewals(at: now.monotonic)))),
            to: batch.target)
    }
}
