package import Basics
package import HTTPServer
package import ServerRuntime

extension HTTPLimits {
    /// Limits the listener's buffers to `share`.
    ///
    /// - Parameter connections: The budget that connections and waiting requests are charged to, if there is one.
    package mutating func fit(_ share: MemoryShare, of plan: MemoryPlan, connections: MemoryBudget?) {
        heldBytes = plan.bytes(for: share)
        handshakes = plan.scaled(handshakes, like: .connections)
        memory = connections.map {
            ListenerMemory(
                connections: $0, maxParsedBytes: plan.parsedRequestBytes, mayWait: { $0.mayWait },
                hasOpaqueBody: { $0.target.utf8.starts(with: "/v1/kv/".utf8) })
        }
    }
}

extension HTTPCall {
    /// Whether this may be a blocking query, a watch, a wait for a lock or an event stream, in any API.
    fileprivate var mayWait: Bool {
        if method == .post {
            guard path.utf8.starts(with: "/v3".utf8) else { return false }
            return ["/watch", "/lock", "/campaign", "/observe"].contains { path.hasSuffix($0) }
        }
        guard method == .get || method == .head else { return false }
        if path.hasSuffix("/events") { return true }
        return query?.utf8.split(separator: UInt8(ascii: "&")).contains { parameter in
            let name = parameter.prefix { $0 != UInt8(ascii: "=") }
            return name.contains(UInt8(ascii: "%"))
                || ["index", "hash", "wait"].contains { name.elementsEqual($0.utf8) }
        } ?? false
    }
}

extension MemoryPlan {
    /// Returns the size of the largest response of a listener whose buffers are `share`, in bytes. Under a memory
    /// limit, a quarter of the buffers stays free for other requests, such as heartbeats.
    package func responseBytes(within share: MemoryShare) -> Int {
        limit == nil ? bytes(for: share) : bytes(for: share) / 4 * 3
    }
}
