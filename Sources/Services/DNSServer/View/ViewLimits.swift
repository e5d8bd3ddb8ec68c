import ServerRuntime

/// The limits on what the view holds besides the registry's names.
struct ViewLimits: Sendable {
    /// The size of the cached responses, including those of a provided domain.
    let responseBytes: Int
    /// The number of each tenant's names that stay reserved without instances.
    let retainedNames: Int

    init(_ memory: MemoryPlan = .unlimited) {
        responseBytes = memory.cacheBytes(for: .dnsResponses)
        retainedNames = memory.scaled(ReservedNames.maxRetained, like: .reservedNames)
    }
}
