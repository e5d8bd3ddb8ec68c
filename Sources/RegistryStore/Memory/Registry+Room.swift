/// Predicts whether writes will fit, for commands that must not stop halfway.
extension Registry {
    /// Returns the limit that `intents` would exceed, without changing anything.
    package func limitExceeded(by intents: [Intent]) -> RegistryError? {
        do throws(RegistryError) {
            _ = try growth(by: intents)
        } catch {
            // The caller applies them in several batches.
            if case .limitExceeded(let limit, _, _) = error, limit != "intents" { return error }
        }
        return nil
    }

    /// Returns the bytes that `intents` would add, without changing anything. Throws as they would.
    package func growth(by intents: [Intent]) throws(RegistryError) -> Int {
        try locked { (state) throws(RegistryError) in
            let before: Int = state.core.usedBytes
            var after: Int = before
            _ = try state.core.dryRun(intents, now: clock.now) { after = $0.usedBytes }
            return after - before
        }
    }

    /// Returns how many more bytes the tenant's clients may use, or nil without a memory limit.
    package func memoryRoom(in tenant: Namespace) -> Int? {
        guard let ceilings = limits.ceilings else { return nil }
        return locked { state in
            let free: Int = max(0, ceilings.clientBytes - state.core.usedBytes)
            guard limits.hasTenants else { return free }
            // The tenant's share shrinks as it grows.
            let share: Int = StoreCore.share(total: state.core.usedBytes, limit: ceilings.clientBytes)
            return max(0, share - state.core.usedBytes(of: tenant)) / (StoreCore.shareFactor + 1)
        }
    }

    /// Returns how many more instances `--namespace-capacity` allows, or nil if there is no such limit.
    package func instanceRoom(in namespace: Namespace) -> Int? {
        let capacity: Int = namespaceCapacity
        guard capacity >= 0 else { return nil }
        return locked { state in
            guard let index = state.core.namespaces[namespace] else { return capacity }
            return max(0, capacity - state.core.clientInstanceCount(in: index))
        }
    }
}
