import Synchronization

/// Lets a request with several writes wait for the disk once, after the last.
///
/// Otherwise a stalled disk holds it between two writes. Its client meanwhile retries at another node, and the rest of
/// the request then undoes whatever that client has written since.
package final class DeferredCommit: Sendable {
    /// While this is set, a durable writer returns without waiting.
    @TaskLocal package static var current: DeferredCommit?

    private let durability = Mutex<(any RegistryDurability)?>(nil)

    package init() {}

    /// Records that a write has yet to be persisted.
    package func add(_ durability: any RegistryDurability) { self.durability.withLock { $0 = durability } }

    /// Waits until the writes are durable. Throws `unavailable` if they cannot be persisted.
    package func settle() async throws(RegistryError) { try await durability.withLock { $0 }?.settle() }
}
