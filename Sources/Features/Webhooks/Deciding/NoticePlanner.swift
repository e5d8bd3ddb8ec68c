import RegistryStore

/// Decides which events a webhook has yet to receive, by comparing the incidents with the notices. It has no clock and
/// does no I/O.
struct NoticePlanner: Sendable {
    /// An event that is due once its state has lasted long enough.
    private struct Pending {
        var notice: Notice
        /// The time of the notice that it follows, or 0.
        let previousTime: Int64
        /// In monotonic milliseconds, like `lastSeen`.
        let due: Int64
        var lastSeen: Int64

        var isDue: Bool { due <= lastSeen }
    }

    /// The time in which a service with an open notice has been neither down nor healthy, as after a delete.
    private struct Absence {
        let noticeTime: Int64
        let start: Int64
        var end: Int64

        /// Whether the reported outage is over, so that another failure is a new one.
        var endsOutage: Bool { end - start >= NoticePlanner.recoveryMilliseconds }
    }

    static let incidentMilliseconds: Int64 = 30_000
    static let recoveryMilliseconds: Int64 = 10_000
    static let flappingRecoveryMilliseconds: Int64 = 600_000
    /// A message waits for events that are due within this time, so that a mass failure is one message.
    private static let gapMilliseconds: Int64 = 10_000
    private static let maxWaitMilliseconds: Int64 = 30_000

    private let limit: Int
    private var pending: [String: Pending] = [:]
    private var absences: [String: Absence] = [:]
    private var updated: Int64 = .min
    /// The incidents that did not fit at the last update.
    private(set) var omitted: Int = 0

    /// - Parameter limit: The most incidents that may wait to be sent.
    init(limit: Int) { self.limit = limit }

    /// - Parameter notices: By the key of their incident.
    mutating func update(_ observation: Observation, notices: [String: Notice], now: Moment) {
        var observation: Observation = observation
        observation.addLostFailovers(among: notices)
        // A notice that has changed shows that another node has sent the event.
        pending = pending.filter { key, event in notices[key].map { $0.time <= event.previousTime } ?? true }
        absences = absences.filter { notices[$0]?.time == $1.noticeTime && ($1.endsOutage || $1.end == updated) }
        updated = now.monotonic
        for (key, event) in pending { pending[key] = following(event, observation) }
        omitted = observation.omitted
        var room: Int = limit - pending.values.count(where: \.notice.isOpen)
        for (key, incident) in observation.incidents where pending[key] == nil {
            guard notices[key].map({ isNews(incident, after: $0) }) ?? true else { continue }
            room -= 1
            if room < 0 { omitted += 1 } else { pending[key] = Self.opening(incident, after: notices[key], now: now) }
        }
        for (key, notice) in notices where notice.isOpen && pending[key] == nil && observation.incidents[key] == nil {
            if observation.hasRecovered(notice.incident) {
                pending[key] = Self.closing(notice, now: now)
            } else if notice.incident.kind == .serviceDown {
                absences[key, default: Absence(noticeTime: notice.time, start: updated, end: updated)].end = updated
            }
        }
    }

    private func isNews(_ incident: Incident, after notice: Notice) -> Bool {
        guard notice.isOpen, notice.incident.site == incident.site else { return true }
        // A drain can hide an outage for a while.
        let wasReported: Bool = incident.since != 0 && incident.since < notice.time
        return absences[incident.key]?.endsOutage == true && !wasReported
    }

    /// Returns the event as of this update, or nil if it no longer applies.
    private func following(_ event: Pending, _ observation: Observation) -> Pending? {
        let current: Incident? = observation.incidents[event.notice.incident.key]
        var seen: Pending = event
        seen.lastSeen = updated
        guard event.notice.isOpen else {
            return current == nil && observation.hasRecovered(event.notice.incident) ? seen : nil
        }
        if let current {
            seen.notice.incident.detail = current.detail
            return current.site == event.notice.incident.site ? seen : nil
        }
        // A brief recovery, as in a crash loop, does not end an outage.
        if updated - event.lastSeen < Self.recoveryMilliseconds { return event }
        // An outage that has lasted long enough is still reported after its end. An isolated node may have been wrong
        // about it, and is likely to be cut off from the webhook too.
        return event.isDue && !observation.isIsolated ? event : nil
    }

    private static func opening(_ incident: Incident, after previous: Notice?, now: Moment) -> Pending {
        var incident: Incident = incident
        if incident.since == 0 { incident.since = now.unix }
        let earlier: Int = previous.map { now.unix - $0.time < Notice.seriesMilliseconds ? $0.outages : 0 } ?? 0
        let movesOften: Bool = previous.map { $0.isOpen && $0.isFlapping && $0.incident.site != incident.site } ?? false
        let delay: Int64 = movesOften && earlier > 0 ? flappingRecoveryMilliseconds : incidentMilliseconds
        return Pending(
            notice: Notice(incident: incident, isOpen: true, time: 0, outages: earlier + 1),
            previousTime: previous?.time ?? 0, due: now.monotonic + delay, lastSeen: now.monotonic)
    }

    private static func closing(_ open: Notice, now: Moment) -> Pending {
        Pending(
            notice: Notice(incident: open.incident, isOpen: false, time: 0, outages: open.outages),
            previousTime: open.time,
            due: now.monotonic + (open.isFlapping ? flappingRecoveryMilliseconds : recoveryMilliseconds),
            lastSeen: now.monotonic)
    }

    /// The number of events that were due at the last update.
    var dueCount: Int { pending.values.count(where: \.isDue) }

    /// Whether events are due, and there is no reason to wait for more.
    var hasMessage: Bool {
        guard let first = pending.values.lazy.filter(\.isDue).map(\.due).min() else { return false }
        return updated - first >= Self.maxWaitMilliseconds
            || !pending.values.contains { $0.due > updated && $0.due <= updated + Self.gapMilliseconds }
    }

    /// Returns the due events, as the notices to store once they have been delivered.
    func dueEvents(sentAt unixMilliseconds: Int64) -> [Notice] {
        pending.values.filter(\.isDue).map { event in
            var notice: Notice = event.notice
            notice.time = max(unixMilliseconds, event.previousTime + 1)
            return notice
        }
    }
}
