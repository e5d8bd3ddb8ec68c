extension GRPCCounters {
    /// The number of connections that the server closed forcibly, for each value of the `reason` metric label.
    package var forcedCloses: [(reason: String, count: Int)] {
        [
            ("flood", connectionsFlooding), ("malformed", connectionsMalformed), ("idle", deadlinesIdle),
            ("no_answer_to_ping", deadlinesKeepalive), ("unread", deadlinesUnread),
        ]
    }
}
