package import Basics

/// How a listener accounts for its connections and requests under a memory limit.
package struct ListenerMemory: Sendable {
    /// The budget for open connections and waiting requests, which all listeners share.
    let connections: MemoryBudget
    /// The most memory that the parsed form of one request may take, in bytes.
    let maxParsedBytes: Int
    /// Whether a request may stay open for long, as a blocking query does.
    let mayWait: @Sendable (HTTPCall) -> Bool
    /// Whether a request's body is stored without being parsed.
    let hasOpaqueBody: @Sendable (HTTPCall) -> Bool

    package init(
        connections: MemoryBudget, maxParsedBytes: Int, mayWait: @escaping @Sendable (HTTPCall) -> Bool,
        hasOpaqueBody: @escaping @Sendable (HTTPCall) -> Bool
    ) {
        self.connections = connections
        self.maxParsedBytes = maxParsedBytes
        self.mayWait = mayWait
        self.hasOpaqueBody = hasOpaqueBody
    }
}
