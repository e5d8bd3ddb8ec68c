/// Maps the store's revisions to the indexes that Consul clients see.
enum ConsulIndex {
    /// The low bits of a revision. The bits above them are a constant prefix in a gossip cluster, and zero otherwise.
    private static let mask: Int64 = 1 << 45 - 1

    /// Returns an index below 10^14, because LuaJIT, and so APISIX, prints numbers with at most 14 digits.
    static func of(_ revision: Int64) -> Int64 { revision & mask }
}
