import RegistryStore

/// The process that writes the history.
struct HistoryRun: Sendable {
    let origin: UInt64
    /// The last process that used the registry's data directory. It may have recorded no history.
    let previousOrigin: UInt64?
    /// Whether the registry can change while the node is stopped, without a peer to ask.
    let isMirror: Bool

    init(of registry: Registry) {
        origin = registry.origin
        previousOrigin = registry.previousOrigin
        isMirror = registry.isMirror
    }
}
