package import ServerRuntime

extension ServerParts {
    /// Returns closures that supply the aggregated status to the HTTP endpoints.
    package func providers(warnings: @escaping @Sendable () -> [String]) -> OperationsAPI.Providers {
        var providers = OperationsAPI.Providers()
        providers.notReady = { self.notReady }
        providers.livenessFailures = { self.livenessFailures }
        providers.statusFields = { self.statusFields }
        providers.degradations = { self.degradations }
        providers.warnings = warnings
        providers.statistics = { self.statistics }
        providers.metrics = [{ self.metrics() }]
        return providers
    }
}
