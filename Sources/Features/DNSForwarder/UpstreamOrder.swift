/// The servers that one query may try, best first.
struct UpstreamOrder: Sendable {
    let servers: [UpstreamServer]
    /// The servers from this index on are down, and the query never waits for them alone. If all servers are down, it
    /// is their number.
    let awaitedCount: Int
    /// This many attempts are hedged: the next one starts as soon as their server takes longer than usual.
    var hedgedCount = 0
    /// A server that gets a copy of the query, to find out whether it has recovered or become faster.
    var probed: UpstreamServer?

    init(_ servers: [UpstreamServer], awaitedCount: Int? = nil) {
        self.servers = servers
        self.awaitedCount = awaitedCount ?? servers.count
    }
}
