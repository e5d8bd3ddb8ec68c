import Basics
import RegistryStore

/// The instances from which this node gets no response, its requests to other nodes about them, and their replies. It
/// has no clock and does no I/O.
struct Inquiries {
    enum Finding: Equatable {
        /// The failure counts from this monotonic time, unless a reply changes that.
        case counts(at: Int64)
        /// Too few witnesses have replied, so this node may be cut off. It omits the instance from its own DNS
        /// responses at `from`, and stores the failure at `until`.
        case unanswered(from: Int64, until: Int64)
        /// This node has passed the checks `fall` times in a row.
        case reachable(from: String)
    }

    /// A node whose verdict an inquiry needs, and the monotonic time until which it waits for that.
    struct Awaited {
        let node: String
        let until: Int64
    }

    /// The inquiries that can share a request.
    private struct Audience: Hashable {
        let namespace: Namespace
        /// A node that must be among the witnesses.
        let required: String?
    }

    private struct Inquiry {
        var startedAt: Int64
        /// When this node noticed that enough witnesses had replied.
        var answeredAt: Int64?
        /// Since when the awaited node has been back without being able to reply, as with a wrong clock.
        var muteSince: Int64?
        /// Nil while there is no witness, or no free slot.
        var place: (batch: ConfirmationKey, index: Int)?
    }

    private struct Batch {
        var request: ConfirmationRequest
        let audience: Audience
        /// The instances whose inquiry is still open.
        var open: Set<EntryKey> = []
        var bytes = 0
        var verdicts: [String: [Verdict]] = [:]
        /// Whether the store has rejected the request, so that no reply can come.
        var isRejected: Bool = false
    }

    /// The most open requests of one namespace.
    static let maxRequests = 4_096
    /// How much longer a failure waits while too few witnesses reply. An outage that lasts longer has made the other
    /// nodes take over.
    static let unansweredMilliseconds: Int64 = 60_000
    /// A request of this size fits into one gossip packet.
    private static let maxRequestBytes = 800

    /// The time that a request and its reply may take, in addition to the probe.
    private let replyMilliseconds: Int64
    private var inquiries: [EntryKey: Inquiry] = [:]
    private var batches: [ConfirmationKey: Batch] = [:]
    /// The requests that have not been written yet, and can still take instances.
    private var unwritten: [Audience: ConfirmationKey] = [:]
    /// How many slots each namespace has used since it last had no request, and those of them that are free.
    private var slots: [Namespace: (count: Int, free: [Int])] = [:]
    private var lastSerial: Int64 = 0
    /// The requests to write or delete. The caller removes them.
    var changed: Set<ConfirmationKey> = []
    /// How many inquiries found no free slot.
    private(set) var overflows = 0

    /// - Parameter pollMilliseconds: How long the request and the reply can each wait in a store that is polled.
    init(pollMilliseconds: Int64 = 0) { replyMilliseconds = 2_000 + 2 * pollMilliseconds }

    var count: Int { inquiries.count }

    /// Asks about an instance unless this node already has, and returns what is known so far.
    mutating func inquire(
        about key: EntryKey, id: String, checks: [HealthCheck], awaiting awaited: Awaited? = nil, view: MembershipView,
        now: Moment
    ) -> Finding {
        let required: String? = awaited.flatMap { view.witnesses.contains($0.node) ? $0.node : nil }
        // Ask again when the awaited node has returned.
        if let required, let slot = inquiries[key]?.place?.batch, batches[slot]?.audience.required != required {
            close(key)
        }
        var inquiry = inquiries[key] ?? Inquiry(startedAt: now.monotonic)
        if inquiry.place == nil, !view.witnesses.isEmpty {
            inquiry.place = place(key, id: id, required: required, view: view, now: now.unix)
            if inquiry.place != nil {
                inquiry.startedAt = now.monotonic
            } else if inquiries[key] == nil {
                overflows += 1
            }
        }
        defer { inquiries[key] = inquiry }
        func wait(forPasses: Bool) -> Int64 {
            let probing = checks.map { $0.timeout + $0.interval * (forPasses ? $0.fall : 0) }.max() ?? .zero
            return probing.wholeMilliseconds + replyMilliseconds
        }
        let repliesDue: Int64 = inquiry.startedAt + wait(forPasses: false)
        // A node that has not settled may not know its peers yet.
        var verdicts: [Verdict] = view.isSettled && view.witnesses.isEmpty ? [] : [.pending]
        var earliest: Int64 = awaited?.until ?? now.monotonic
        let isMute: Bool = required == nil && awaited.map { view.successors.contains($0.node) } == true
        inquiry.muteSince = isMute ? inquiry.muteSince ?? now.monotonic : nil
        if let since = inquiry.muteSince {
            // By then it has taken the checks back if they pass.
            let rising: Duration = checks.map { $0.interval * $0.rise }.max() ?? .zero
            earliest = min(earliest, since + rising.wholeMilliseconds + wait(forPasses: false))
        }
        if let (slot, index) = inquiry.place, let batch = batches[slot] {
            let witnesses = batch.request.witnesses.filter { !view.isSettled || view.witnesses.contains($0) }
            verdicts = witnesses.map { batch.verdicts[$0]?[index] ?? .pending }
            if let first = verdicts.firstIndex(of: .steady) { return .reachable(from: witnesses[first]) }
            // If the returned node cannot be asked, it still takes its checks back when they pass.
            if let required, batch.isRejected || batch.verdicts[required]?[index] == .failing {
                earliest = now.monotonic
            }
            if !batch.isRejected {
                guard 2 * witnesses.count(where: { batch.verdicts[$0] != nil }) >= witnesses.count else {
                    let from: Int64 = max(awaited?.until ?? repliesDue, repliesDue)
                    return .unanswered(from: from, until: max(from, repliesDue + Self.unansweredMilliseconds))
                }
                if !witnesses.isEmpty { inquiry.answeredAt = inquiry.answeredAt ?? now.monotonic }
            }
        }
        guard verdicts.contains(where: { $0 != .failing }) else { return .counts(at: earliest) }
        // After an outage, the witnesses have only just begun to probe.
        let start: Int64 = inquiry.answeredAt.flatMap { $0 > repliesDue ? $0 : nil } ?? inquiry.startedAt
        // A backend that passes only now and then never becomes steady, so the wait for that has a limit too.
        return .counts(at: max(earliest, start + wait(forPasses: verdicts.contains(.passing))))
    }

    /// Records that the store has rejected a request, and returns the instances to examine again.
    mutating func reject(_ key: ConfirmationKey) -> Set<EntryKey> {
        guard batches[key]?.isRejected == false else { return [] }
        batches[key]?.isRejected = true
        return batches[key]?.open ?? []
    }

    mutating func close(_ key: EntryKey) {
        guard let slot = inquiries.removeValue(forKey: key)?.place?.batch else { return }
        batches[slot]?.open.remove(key)
        guard batches[slot]?.open.isEmpty == true, let audience = batches[slot]?.audience else { return }
        batches[slot] = nil
        slots[slot.namespace]?.free.append(slot.slot)
        if let used = slots[slot.namespace], used.free.count == used.count { slots[slot.namespace] = nil }
        if unwritten[audience] == slot { unwritten[audience] = nil }
        changed.insert(slot)
    }

    /// Returns the value that the store should have for a request. The request takes no more instances afterwards.
    mutating func seal(_ key: ConfirmationKey) -> [UInt8]? {
        if let audience = batches[key]?.audience, unwritten[audience] == key { unwritten[audience] = nil }
        return batches[key]?.request.value
    }

    /// Returns the keys at which the witnesses of an open request reply.
    func replyKeys(of key: ConfirmationKey) -> [EntryKey] {
        batches[key]?.request.witnesses.map { key.written(by: $0).entryKey } ?? []
    }

    /// Records a witness's reply, and returns the instances to examine again.
    mutating func receive(_ reply: ConfirmationReply, at key: ConfirmationKey) -> Set<EntryKey> {
        let slot = key.written(by: key.runner)
        guard let request = batches[slot]?.request, request.serial == reply.serial,
            request.instances.count == reply.verdicts.count
        else { return [] }
        batches[slot]?.verdicts[key.writer] = reply.verdicts
        return batches[slot]?.open ?? []
    }

    private mutating func place(
        _ key: EntryKey, id: String, required: String?, view: MembershipView, now: Int64
    ) -> (batch: ConfirmationKey, index: Int)? {
        let (namespace, bytes) = (key.namespace.with(.health), id.utf8.count + 3)
        let audience = Audience(namespace: namespace, required: required)
        if unwritten[audience].flatMap({ batches[$0]?.bytes }) ?? Self.maxRequestBytes > Self.maxRequestBytes - bytes {
            let number = slots[namespace]?.free.popLast() ?? slots[namespace]?.count ?? 0
            guard number < Self.maxRequests else { return nil }
            if number == slots[namespace]?.count ?? 0 { slots[namespace] = (number + 1, []) }
            let slot = ConfirmationKey(
                namespace: namespace, writer: view.localNode, runner: view.localNode, slot: number)
            // The time keeps the serials of a restarted node apart from its earlier ones.
            lastSerial = max(lastSerial + 1, now)
            var witnesses = view.chooseWitnesses(among: view.witnesses, for: view.localNode, turn: lastSerial)
            if let required, !witnesses.contains(required) { witnesses = [required] + witnesses.dropLast() }
            let request = ConfirmationRequest(serial: lastSerial, witnesses: witnesses)
            batches[slot] = Batch(request: request, audience: audience)
            unwritten[audience] = slot
            changed.insert(slot)
        }
        guard let slot = unwritten[audience], var batch = batches.removeValue(forKey: slot) else { return nil }
        batch.request.instances.append(id)
        batch.open.insert(key)
        batch.bytes += bytes
        batches[slot] = batch
        return (slot, batch.request.instances.count - 1)
    }
}
