package import HTTPServer
package import ServerRuntime

extension HTTPLimits {
    /// Limits the listener's buffers to `share`, and its connections to what the plan has room for.
    package mutating func fit(_ share: MemoryShare, of memory: MemoryPlan) {
        heldBytes = memory.bytes(for: share)
        connections = memory.scaled(connections, like: .connections)
        handshakes = memory.scaled(handshakes, like: .connections)
    }
}

extension MemoryPlan {
    /// Returns the size of the largest response of a listener whose buffers are `share`, in bytes. Under a memory
    /// limit, a quarter of the buffers stays free for other requests, such as heartbeats.
    package func responseBytes(within share: MemoryShare) -> Int {
        limit == nil ? bytes(for: share) : bytes(for: share) / 4 * 3
    }
}
