/// Does an agent's background work one pass at a time and without timers, so that the simulator can run it.
package struct AgentStepper {
    private let api: ConsulAPI
    private var backlog = ConsulAPI.ExpiryBacklog()
    private var failures: AgentFailures

    package init(_ api: ConsulAPI) {
        self.api = api
        failures = AgentFailures(changes: api.changes, inventory: api.inventory, membership: api.membership)
    }

    /// A write that fails is tried again by the next call.
    package mutating func step() async {
        _ = await api.expireChecks(&backlog)
        // Sorted and one at a time, so that a simulation is repeatable.
        for key in api.inventory.takeChangedLocal().sorted(by: { "\($0)" < "\($1)" }) {
            await api.checks.reconcile(key)
        }
        _ = await api.superviseOnce(&failures)
    }
}
