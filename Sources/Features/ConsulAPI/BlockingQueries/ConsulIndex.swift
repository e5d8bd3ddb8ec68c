import JSON
import RegistryStore

/// Maps the store's revisions to the indexes that Consul clients see.
///
/// An index is the revision without the constant prefix that revisions have in a gossip cluster. That keeps it below
/// 10^14, which matters because LuaJIT, and so APISIX, prints numbers with at most 14 digits. Indexes still increase
/// when a standalone node joins a cluster: its revisions grow by 1,000 a second, and those of a cluster by 16,384.
enum ConsulIndex {
    private static let bits: Int64 = 45
    private static let mask: Int64 = 1 << bits - 1
    private static let clusterPrefix: Int64 = 255 << bits

    /// One hour of a gossip cluster's indexes.
    static let clusterHour: Int64 = 3_600 << 14

    /// Returns 0 only for revision 0, which stands for an entry that does not exist.
    static func of(_ revision: Int64) -> Int64 { revision > 0 ? max(1, revision & mask) : 0 }

    /// Returns the revisions that can have this index.
    static func revisions(of index: Int64) -> [Int64] { index > mask ? [] : [index, clusterPrefix | index] }

    /// Whether a number is one of the 16-digit indexes that earlier versions issued in a gossip cluster.
    static func hasClusterPrefix(_ number: Int64) -> Bool { number & ~mask == clusterPrefix }

    /// The `CreateIndex` and `ModifyIndex` fields.
    struct Pair {
        /// The agent API shows no indexes.
        static let atAgent: Pair = Pair(created: 0, modified: 0)

        let created: Int64
        let modified: Int64

        func write(into json: inout JSONWriter) {
            json.member("CreateIndex", created)
            json.member("ModifyIndex", modified)
        }
    }

    /// The indexes are 1 without an entry, because clients treat 0 as unset.
    static func pair(of entry: Entry?) -> Pair {
        Pair(created: entry.map { of($0.createRevision) } ?? 1, modified: entry.map { of($0.modRevision) } ?? 1)
    }
}
