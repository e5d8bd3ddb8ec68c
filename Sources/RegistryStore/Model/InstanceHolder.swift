/// A client that keeps an instance registered, such as one of two copies of `regdns run` during a restart.
package struct InstanceHolder: Equatable, Sendable {
    package let name: String
    /// When the holder is dropped unless it sends a heartbeat, in Unix milliseconds. Nil for a sole holder: the lease
    /// shows whether it is alive, so its heartbeats write nothing.
    package var deadline: Int64?
    /// Whether the instance differs from what this holder registered, because of another holder.
    package var isOverridden: Bool

    package init(name: String, deadline: Int64? = nil, isOverridden: Bool = false) {
        (self.name, self.deadline, self.isOverridden) = (name, deadline, isOverridden)
    }
}
