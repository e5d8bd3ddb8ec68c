/// The two queues whose threads compose responses that would delay other queries.
extension DeferredAnswers {
    /// The counters of both queues, as in `DNSServerService.transportCounts`.
    var queueCounts: [(name: String, help: String, value: UInt64)] {
        let (slow, signing) = (slowQueries.counts, signingQueries.counts)
        return [
            ("slow_queries_waiting", "DNS queries waiting for the slow-query thread.", UInt64(slow.waiting)),
            ("slow_queries_total", "DNS queries handed to the slow-query thread.", slow.submitted),
            (
                "slow_queries_rejected_total",
                "Slow DNS queries answered with SERVFAIL because their queue was full or they timed out.", slow.rejected
            ),
            ("signing_queries_waiting", "DNS queries waiting for the signing thread.", UInt64(signing.waiting)),
            (
                "signing_queries_total", "DNS queries handed to the signing thread because they need a new signature.",
                signing.submitted
            ),
            (
                "signing_queries_rejected_total",
                "DNS queries answered with SERVFAIL because the signing queue was full or they timed out in it.",
                signing.rejected
            ),
        ]
    }
}
