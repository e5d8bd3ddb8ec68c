import DNSClient

/// Finds the upstreams whose statistics suggest a forwarding loop, so that healthy ones are never probed.
///
/// A query that comes back joins the identical query in flight, and both wait until the attempt times out or another
/// upstream responds. The symptom is therefore a coalesced query together with an attempt that got no response.
struct LoopSymptoms {
    private struct Counts {
        var queries = 0
        var successes = 0
        var timeouts = 0
    }

    private struct Sample {
        var upstreams: [UpstreamAddress: Counts] = [:]
        var coalesced = 0
    }

    /// This many timeouts are a symptom even if no query was coalesced.
    static let timeoutThreshold = 20

    private var previous = Sample()
    private var beforePrevious = Sample()
    /// The number of timeouts when each upstream was last suspected.
    private var reportedTimeouts: [UpstreamAddress: Int] = [:]

    /// Takes a sample and returns the suspects. Only queries that were sent before the previous sample count, so the
    /// interval between samples must be longer than the timeout of an attempt.
    mutating func suspects(_ statistics: [UpstreamStatistics], coalesced: Int) -> [UpstreamStatistics] {
        var current = Sample(coalesced: coalesced)
        for upstream in statistics {
            let errorResponses = [.refused, .servfail, .invalid].reduce(0) { $0 + upstream.errors[$1, default: 0] }
            current.upstreams[upstream.address] = Counts(
                queries: upstream.queries, successes: upstream.latencyCount - errorResponses,
                timeouts: upstream.errors[.timeout, default: 0])
        }
        reportedTimeouts = reportedTimeouts.filter { current.upstreams[$0.key] != nil }
        let suspects = statistics.filter { isSuspect($0.address, current) }
        for suspect in suspects { reportedTimeouts[suspect.address] = current.upstreams[suspect.address]?.timeouts }
        (beforePrevious, previous) = (previous, current)
        return suspects
    }

    private func isSuspect(_ address: UpstreamAddress, _ current: Sample) -> Bool {
        let start = beforePrevious.upstreams[address] ?? Counts()
        let middle = previous.upstreams[address] ?? Counts()
        let end = current.upstreams[address] ?? Counts()
        if middle.timeouts - reportedTimeouts[address, default: 0] >= Self.timeoutThreshold { return true }
        guard middle.queries > start.queries, current.coalesced > beforePrevious.coalesced else { return false }
        return end.timeouts > start.timeouts || end.successes <= start.successes
    }
}
