// Timers. A single wake-up effect serves all of them.

/// The next due times of the periodic timers.
struct Timers: Sendable {
    var probe: Milliseconds = 0
    var gossip: Milliseconds = 0
    /// The periodic anti-entropy push/pull.
    var repair: Milliseconds = 0
    var rejoin: Milliseconds = 0
}

extension MembershipCore {
    /// The interval between dials to lost peers while some are missing, and otherwise.
    static let fastRejoinInterval: Milliseconds = 5_000
    static let slowRejoinInterval: Milliseconds = 30_000

    /// Starts each timer at a random phase, so that nodes started together do not act in lockstep.
    mutating func startTimers() {
        timers.probe = now + randomPhase(timing.probeInterval)
        timers.gossip = now + randomPhase(timing.gossipInterval)
        timers.repair = now + randomPhase(repairInterval)
        timers.rejoin = now + randomPhase(Self.fastRejoinInterval)
    }

    private mutating func randomPhase(_ period: Milliseconds) -> Milliseconds {
        Milliseconds.random(in: 0..<max(period, 1), using: &generator)
    }

    private var repairInterval: Milliseconds {
        GossipFormulas.pushPullInterval(timing.pushPullInterval, nodes: table.count)
    }

    /// Brings the next rejoin attempt forward after a peer has failed.
    mutating func expediteRejoin() { timers.rejoin = min(timers.rejoin, now + Self.fastRejoinInterval) }

    // MARK: Running

    /// Runs everything that is due, in a fixed order.
    mutating func runTimers() {
        expireSuspicions()
        expireRelays()
        expireDials()
        if let running = probe, running.deadline <= now { endProbe() }
        if let running = probe, running.indirectAt <= now { probeIndirectly() }
        if !hasBegunToLeave { runOwnTimers() }
        if isDue(&timers.gossip, timing.gossipInterval) { gossipTick() }
        continueLeave()
    }

    /// Runs the timers that stop once the node is leaving.
    private mutating func runOwnTimers() {
        if probe == nil, isDue(&timers.probe, timing.probeInterval) { startProbe() }
        if isDue(&timers.repair, repairInterval) { repairTick() }
        if let next = quickPulls.next, next <= now { quickPullTick() }
        if timers.rejoin <= now {
            rejoinTick()
            timers.rejoin = now + (isMissingPeers ? Self.fastRejoinInterval : Self.slowRejoinInterval)
        }
    }

    /// Returns whether the timer is due and, if so, advances it. Missed periods are skipped.
    private func isDue(_ timer: inout Milliseconds, _ period: Milliseconds) -> Bool {
        guard timer <= now else { return false }
        timer = timer + period > now ? timer + period : now + period
        return true
    }

    // MARK: Waking

    /// Emits a `wake` effect for the earliest due time, unless the driver already has that time.
    mutating func scheduleWake() {
        var times = [timers.gossip]
        if !hasBegunToLeave {
            times += [timers.repair, timers.rejoin]
            if let next = quickPulls.next { times.append(next) }
            if probe == nil { times.append(timers.probe) }
        }
        if let running = probe { times.append(running.hasProbedIndirectly ? running.deadline : running.indirectAt) }
        switch phase {
        case .announcingLeave(let until), .leaving(let until): times.append(until)
        case .created, .running, .left: break
        }
        times += [nextSuspicionDeadline, nextRelayTime, nextDialDeadline].compactMap { $0 }
        guard let earliest = times.min() else { return }
        let wake = max(earliest, now + 1)
        guard wake != plannedWake else { return }
        plannedWake = wake
        effects.append(.wake(at: wake))
    }

    // MARK: Pauses

    /// Detects a process stall, during which no messages were received. Extends the suspicions by its length and
    /// abandons the current probe.
    mutating func compensateForStall() {
        guard let planned = plannedWake else { return }
        let stallDuration = now - planned
        guard stallDuration > max(timing.probeTimeout, timing.gossipInterval * 2) else { return }
        counters.pauses += 1
        changeHealth(by: 1)
        for name in suspects { table.update(name) { $0.suspicion?.start += stallDuration } }
        probe = nil
    }
}
