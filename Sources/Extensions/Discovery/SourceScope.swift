import Basics

/// Determines which cluster node writes the instances of a discovery source (a *catalog*). Each node decides
/// independently from the member list.
package enum SourceScope: Hashable, Sendable {
    /// Each node has its own source, such as its Docker engine or files, and writes what it sees. An instance that
    /// several nodes see is one registration, which stays until none of them sees it.
    case node
    /// All nodes follow the same named source. One node writes, and another takes over if it fails.
    case shared(String)

    /// Returns the *witness* name for a node's entries: the node's own name, or that of the shared source. An entry
    /// records the witnesses that see its instance, and is deleted when the last of them no longer does.
    func witness(_ node: String) -> String {
        if case .shared(let name) = self { name } else { node }
    }

    /// Returns whether `node` is the writer.
    ///
    /// - Parameter members: The nodes that can reach the source; empty on a standalone server. Nodes with different
    ///   member lists may both write briefly, which is harmless because they write the same data.
    func isWriter(_ node: String, among members: [String]) -> Bool {
        guard case .shared(let name) = self, !members.isEmpty else { return true }
        guard members.contains(node) else { return false }
        // Rendezvous hashing: sources are spread over the nodes, and losing a node moves only the sources that it
        // wrote.
        func rank(_ member: String) -> (UInt64, String) {
            var random = SplitMix64(seed: FNV1a(Array("\(name)\n\(member)".utf8)).value)
            return (random.next(), member)
        }
        let localRank = rank(node)
        return members.allSatisfy { $0 == node || rank($0) < localRank }
    }
}
