import DNSWire

/// Decides when to send which message to which secondary. It is a pure state machine; times are monotonic milliseconds.
///
/// It has at most one entry for each secondary, zone and kind of message, so changes are coalesced.
struct NotifySchedule: Sendable {
    struct Job: Hashable, Sendable {
        enum Kind: Sendable {
            case notify
            /// An SOA query, which finds out whether the secondary holds a later serial than this node's.
            case probe
            /// The same query, repeated for as long as the zone is served. It yields to the other messages.
            case periodicProbe
        }

        let secondary: Secondary
        let apex: OwnerName
        let kind: Kind
    }

    private struct Entry {
        var due: Int64
        /// Whether a message has yet to be sent. Otherwise, the entry only delays the next one.
        var isPending = true
        var isInFlight = false
        var attempts = 0
    }

    /// The shortest time between two messages of one job. The time before a retry starts here and doubles.
    static let minInterval: Int64 = 1000
    /// The first attempt and five retransmissions (RFC 1996 §3.6).
    static let maxAttempts = 6
    static let maxInFlight = 32

    private var entries: [Job: Entry] = [:]
    private var inFlightCount = 0

    var pendingCount: Int { entries.count { $0.kind != .periodicProbe && ($1.isPending || $1.isInFlight) } }

    /// Requests a message at `due` or later. A message that is already pending keeps its time.
    mutating func request(_ job: Job, due: Int64) {
        var entry = entries[job] ?? Entry(due: due)
        if !entry.isPending { entry.due = max(entry.due, due) }
        (entry.isPending, entry.attempts) = (true, 0)
        entries[job] = entry
    }

    /// Returns the jobs to start now, oldest first.
    mutating func start(now: Int64) -> [Job] {
        entries = entries.filter { $0.value.isPending || $0.value.isInFlight || $0.value.due > now }
        let due = entries.filter { $0.value.isPending && !$0.value.isInFlight && $0.value.due <= now }
        let sorted = due.sorted { $0.value.due < $1.value.due }
        var started = Array(sorted.filter { $0.key.kind != .periodicProbe }.prefix(Self.maxInFlight - inFlightCount))
        // Periodic probes of a secondary that is down must not use up the slots.
        let spare = max(0, Self.maxInFlight / 2 - inFlightCount - started.count)
        started += sorted.filter { $0.key.kind == .periodicProbe }.prefix(spare)
        for (job, entry) in started {
            entries[job] = Entry(
                due: now + Self.minInterval, isPending: false, isInFlight: true, attempts: entry.attempts + 1)
        }
        inFlightCount += started.count
        return started.map(\.key)
    }

    /// Records the end of an attempt.
    mutating func finish(_ job: Job, needsRetry: Bool, now: Int64) {
        inFlightCount -= 1
        guard var entry = entries[job] else { return }
        entry.isInFlight = false
        if needsRetry, !entry.isPending, entry.attempts < Self.maxAttempts {
            (entry.isPending, entry.due) = (true, now + Self.minInterval << (entry.attempts - 1))
        }
        entries[job] = entry
    }

    /// Forgets the secondaries that are no longer configured.
    mutating func retain(_ secondaries: [Secondary]) {
        entries = entries.filter { secondaries.contains($0.key.secondary) }
    }
}
