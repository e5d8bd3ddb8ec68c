import HTTPServer
import RegistryStore

/// Invariants H6 and H7: Consul's checks take effect, and a healing network spreads no false failure. Times are in
/// microseconds.
extension ClusterWorld {
    func checkConsulHealth(_ live: [(node: ClusterNode, process: ClusterProcess)]) async {
        guard watch.calmSince != nil else { return consul.wrongSince = [:] }
        var wrongSince: [[String]: Int64] = [:]
        for (node, process) in live {
            let problems = [
                (programID, programProblem(in: process.registry)),
                (ConsulClients.hostedID, await hostProblem(of: process)),
                ("copy", copyProblem(in: process.registry)),
            ]
            for case (let id, let (what, extraTime)?) in problems {
                let since = max(
                    consul.wrongSince[[node.name, id]] ?? now, id == programID ? consul.changedAt : 0)
                wrongSince[[node.name, id]] = since
                guard now > since + recoveryTime + extraTime else { continue }
                fail(.consul, "n\(node.number) \(what) since \(since / 1_000) ms")
            }
        }
        consul.wrongSince = wrongSince
    }

    /// Returns what is wrong with the program's service, and for how much longer than other results it may be.
    private func programProblem(in registry: Registry) -> (what: String, extraTime: Int64)? {
        let agent = nodes[ConsulClients.agent].process
        // A node whose clock is wrong refuses the program's requests.
        guard agent?.isFenced != true else { return nil }
        let entry = registry.entry(namespace: .default, id: programID)
        let isServed = entry.map { $0.health?.isFailing != true } ?? false
        // A successor restarts a lease, and adds its grace period.
        let expiryTime = ConsulClients.ttl + 10 * Self.second
        guard agent != nil else { return isServed ? ("serves the program of a failed agent", expiryTime) : nil }
        switch consul.program {
        case .passing where !isServed: return ("withholds the program", 0)
        case .passing: return entry?.lease != nil ? ("is going to deregister the passing program", 0) : nil
        case .failing, .silent:
            return isServed ? ("serves the \(consul.program) program", expiryTime) : nil
        case .stopped:
            let time = expiryTime + (isServed ? 0 : ConsulClients.deregisterAfter * 3 / 2)
            return entry == nil ? nil : ("\(isServed ? "serves" : "retains") the stopped program", time)
        }
    }

    /// The program has registered only at its own machine, so no former name or clone may serve it too.
    private func copyProblem(in registry: Registry) -> (what: String, extraTime: Int64)? {
        let copy = registry.instances(namespace: .default).first {
            $0.identity?.service == "program" && $0.identity?.id != programID && $0.isAnswered
        }
        return copy?.identity.map { ("serves the program as \($0.id)", 0) }
    }

    /// Compares the hosted service with the node check that the same node returns.
    private func hostProblem(of process: ClusterProcess) async -> (what: String, extraTime: Int64)? {
        guard let entry = process.registry.entry(namespace: .default, id: ConsulClients.hostedID),
            let response = await process.apis?.respond(to: ClusterResource.request(.get, "/v1/health/node/host"))
        else { return nil }
        let isDown = response.body.firstRange(of: Array(#""critical""#.utf8)) != nil
        guard isDown != (entry.health?.isFailing == true) else { return nil }
        return (isDown ? "serves a service of a critical host" : "withholds a service of a passing host", 0)
    }

    /// Checks a change that takes an instance out of DNS, or puts it back.
    func checkHealing(after change: Change, at node: ClusterNode, _ process: ClusterProcess) {
        guard scenario.checked > 0, let previous = change.previous, let id = previous.identity?.id,
            let wasFailing = previous.health?.isFailing
        else { return }
        let isFailing = change.current.map { $0.health?.isFailing == true } ?? true
        guard isFailing != wasFailing else { return }
        if id == programID {
            let agent = nodes[ConsulClients.agent]
            let missedAt = max(process.missedAt[agent.name] ?? 0, process.removedAt[agent.name] ?? 0)
            let since = max(consul.passingSince, process.startedAt, missedAt)
            guard isFailing, consul.program == .passing, now - consul.passedAt < ConsulClients.ttl / 2,
                !agent.isLeaving, now - since > recoveryTime
            else { return }
            return fail(.inference, "n\(node.number) fails the program, whose agent it has never missed")
        }
        guard change.current?.health?.checks.isEmpty == false, previous.health?.localRegistrant == nil,
            change.version.isSameClientWrite(as: previous.version), let made = ledger.made[change.version.dot],
            let outage = isolation(of: made.node, at: made.at), isolation(of: node.number, at: made.at) == nil,
            let backend = Int(id.dropFirst()).map({ health.backends[$0] })
        else { return }
        let writer = "n\(made.node) wrote while it was isolated"
        if isFailing, backend.state == .up, backend.kind != .bridged, backend.blindNodes.isEmpty,
            max(backend.stateChangedAt, backend.disturbedAt) < (outage.at - 5_000) * 1_000
        {
            fail(.inference, "n\(node.number) takes a failure of \(id) that \(writer)")
        }
        if !isFailing, backend.state != .up { fail(.inference, "n\(node.number) takes a pass of \(id) that \(writer)") }
    }

    private func isolation(of node: Int, at time: Int64) -> ClusterFault? {
        scenario.faults.first { $0.kind == .isolate && $0.node == node && $0.at..<$0.end ~= time / 1_000 }
    }
}
