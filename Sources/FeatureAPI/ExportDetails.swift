package import RegistryStore

/// Describes exported instances for the Consul API of other sites. Each stream has its own value.
package protocol ExportDetails {
    /// Returns a JSON object that heartbeats do not change.
    func details(of entry: Entry, showing results: LocalResults) -> [UInt8]?

    /// Returns the instances whose details have changed since the last call because of something else, such as their
    /// node.
    mutating func takeAffectedInstances(after batches: [ChangeBatch]) -> [Entry]
}
