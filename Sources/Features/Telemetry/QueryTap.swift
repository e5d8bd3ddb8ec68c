import DNSServer
import DNSWire
import Synchronization

/// Collects queries and responses from the DNS threads for the query log or dnstap.
///
/// Each thread writes to its own ring buffer, without blocking or allocating. Entries that don't fit are dropped and
/// counted.
final class QueryTap: Sendable {
    enum Selection: String, Sendable {
        /// One query every 100 ms.
        case sampled
        case all
    }

    enum Extent: Sendable {
        /// Answered client queries only, reduced to the question and the response header.
        case questions
        /// Complete messages, including unanswered and upstream queries.
        case messages

        /// The size of each ring buffer in bytes.
        var capacity: Int { self == .questions ? 1 << 19 : 1 << 21 }
    }

    private let extent: Extent
    private let sample: QuerySampler?
    private let rings = Mutex<[TapRing]>([])

    /// - Parameter selection: Which queries to collect. Nil collects none until `use` is called.
    init(_ selection: Selection?, of extent: Extent = .questions) {
        self.extent = extent
        sample = selection == .all && extent == .messages ? nil : QuerySampler(selection)
    }

    /// Changes which queries are collected. A tap created for all messages cannot be changed.
    func use(_ selection: Selection?) { sample?.use(selection) }

    /// Whether the tap collects any queries.
    var isOn: Bool { sample?.isOn ?? true }

    /// Creates a ring for one writer at a time.
    @Sendable func makeRing() -> TapRing {
        let ring = TapRing(capacity: extent.capacity, storesMessages: extent == .messages, sample: sample)
        rings.withLock { $0.append(ring) }
        return ring
    }

    /// Passes the entries added since the last call to `body`, in order within each ring. Calls must not overlap.
    func take(_ body: (TappedQuery) -> Void) {
        for ring in rings.withLock({ $0 }) { ring.take(body) }
    }

    /// The total number of queries dropped because a ring was full.
    var droppedCount: Int { rings.withLock { $0 }.reduce(0) { $0 + $1.droppedCount } }
}

/// Samples queries across all threads: none, all, or one every 100 ms.
final class QuerySampler: Sendable {
    private static let milliseconds: Int64 = 100
    /// 0 for none, 1 for sampled and 2 for all.
    private let selection: Atomic<Int>
    /// The earliest time for the next sample, in monotonic milliseconds.
    private let next = Atomic<Int64>(.min)

    init(_ selection: QueryTap.Selection?) { self.selection = Atomic(Self.number(selection)) }

    private static func number(_ selection: QueryTap.Selection?) -> Int {
        switch selection {
        case nil: 0
        case .sampled: 1
        case .all: 2
        }
    }

    func use(_ selection: QueryTap.Selection?) { self.selection.store(Self.number(selection), ordering: .relaxed) }

    var isOn: Bool { selection.load(ordering: .relaxed) != 0 }

    func isDue(now: Int64) -> Bool {
        let selection = selection.load(ordering: .relaxed)
        return selection == 1 ? now >= next.load(ordering: .relaxed) : selection == 2
    }

    /// Whether to collect the query answered at `now`. When sampling, the first caller in an interval wins.
    func wants(now: Int64) -> Bool {
        let selection = selection.load(ordering: .relaxed)
        guard selection == 1 else { return selection == 2 }
        let next = next.load(ordering: .relaxed)
        guard now >= next else { return false }
        return self.next.compareExchange(
            expected: next, desired: now &+ Self.milliseconds, ordering: .relaxed
        ).exchanged
    }
}

/// A query and its response, as collected by a `QueryTap`.
struct TappedQuery: Sendable {
    let metadata: QueryMetadata
    /// The query bytes. Like `answer`, they may be shortened by the tap.
    let query: ArraySlice<UInt8>
    let answer: ArraySlice<UInt8>

    /// The time of the response in milliseconds since 1970-01-01 UTC.
    var time: Int64 { metadata.answeredAt / 1_000_000 }
    var client: IPAddress { metadata.endpoints.client }
    var isTCP: Bool { metadata.isTCP }
    /// `udp`, `tcp`, `tls` or `https`.
    var transportName: String { metadata.transport.rawValue }
    /// The response size in bytes.
    var octets: Int { metadata.answerLength }

    /// The question, or nil if it cannot be parsed.
    var question: Question? {
        guard var reader = try? MessageReader(Array(query)) else { return nil }
        return try? reader.nextQuestion()
    }
    var rcode: RCODE { RCODE(rawValue: UInt16(octet(3) & 15)) }
    var isTruncated: Bool { octet(2) & 2 != 0 }
    /// The number of records in the answer section.
    var answers: Int { Int(octet(6)) << 8 | Int(octet(7)) }

    /// Returns a byte of the response's header (RFC 1035 §4.1.1), or 0 if the response is too short.
    private func octet(_ offset: Int) -> UInt8 { offset < answer.count ? answer[answer.startIndex + offset] : 0 }
}
