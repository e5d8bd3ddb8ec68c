import DequeModule

/// All leases, stored as columns indexed by slot. A lease takes 50 bytes plus its deadline, and a single-entry lease
/// needs no heap object.
///
/// A *single-entry* lease (`LeaseRequest.own`) belongs to one entry and ends with it. A *granted* lease (`isShared`)
/// is created separately and can have many entries.
///
/// The ID of a single-entry lease encodes its slot, so it needs no index: bit 62 is set, followed by a 38-bit counter
/// that starts at a random value and the 24-bit slot. Granted (etcd v3) leases, whose IDs clients may choose, are
/// looked up in a dictionary.
struct LeaseTable {
    let deadlines: LeaseDeadlines
    /// The lease ID in each slot, or 0 if the slot is free.
    var ids = Column<Int64>()
    private var lengths = Column<Int64>()
    /// When each lease was last renewed, in Unix milliseconds.
    private var renewals = Column<Int64>()
    private var attachedEntries = Column<LeaseEntries>()
    /// The interned name of the owner node. The top bit marks a granted lease, and the next bit a suspended one.
    private var ownerNodes = Column<UInt16>()
    /// For each granted lease, the version of the write that set its owner; writes to different keys can disagree.
    private var ownerVersions: [UInt32: Version] = [:]
    /// For leases that another node owns, when this node last received a heartbeat, in monotonic milliseconds.
    private var heartbeats: [UInt32: Int64] = [:]
    private var wheel = LeaseWheel()
    var free = Deque<UInt32>()
    /// Whether persisted leases are being restored (see `beginRestoring`).
    var isRestoring = false
    /// The slots of leases whose ID does not encode their slot: granted leases and those created on other nodes.
    private var slotsByID: [Int64: UInt32] = [:]
    /// The tenant of each granted lease. A single-entry lease belongs to the tenant of its entry.
    private(set) var tenants = LeaseTenants()
    /// The names of the owner nodes. The first is this node.
    private var ownerNodeNames: OwnerNodeNames
    private var nextSerial: UInt64
    let maxSlots: Int
    /// The number of leases that this node owns, including suspended ones.
    private(set) var ownCount = 0
    var preserved = PreservedSlots()
    /// The IDs of granted leases that have changed and need to be persisted. Nil if persistence is off.
    var touched: Set<Int64>?

    private static let sharedBit = UInt16(1) << 15
    private static let suspendedBit = UInt16(1) << 14
    /// The owner number of leases that an external store manages.
    private static let mirrorOwner = suspendedBit - 1
    /// The bit that is set in a lease ID that encodes its slot.
    private static let encodedSlotBit = Int64(1) << 62
    private static let serialMask = (UInt64(1) << 38) - 1
    /// The maximum number of leases examined in one expiry pass.
    private static let maxChecks = 4_096

    init(node: String, origin: UInt64, maxSlots: Int) {
        self.maxSlots = min(maxSlots, 1 << 24)
        deadlines = LeaseDeadlines(capacity: self.maxSlots)
        ownerNodeNames = OwnerNodeNames(node: node, capacity: Int(Self.mirrorOwner))
        nextSerial = origin & Self.serialMask
    }

    var count: Int { ids.count - free.count }
    var isFull: Bool { free.isEmpty && ids.count >= maxSlots }

    // MARK: Reading

    /// Returns the slot of a live lease.
    func slot(of id: LeaseID) -> UInt32? {
        if let slot = Self.encodedSlot(of: id), slot < ids.count, ids[slot] == id.rawValue { return UInt32(slot) }
        return slotsByID[id.rawValue]
    }

    /// Returns the slot encoded in a single-entry lease's ID, or nil for other IDs.
    static func encodedSlot(of id: LeaseID) -> Int? {
        id.rawValue & encodedSlotBit != 0 && id.rawValue > 0 ? Int(id.rawValue & 0xff_ffff) : nil
    }

    /// Returns the slot of a live lease, or nil if it belongs to another tenant. The kind of `namespace` is ignored.
    func slot(of id: LeaseID, in namespace: Namespace) -> UInt32? {
        slot(of: id).flatMap { self.namespace($0).hasSameTenant(as: namespace) ? $0 : nil }
    }

    /// Returns a namespace of the tenant that the lease belongs to.
    func namespace(_ slot: UInt32) -> Namespace {
        guard isShared(slot) else { return attached(slot).first?.namespace ?? .default }
        return tenants.tenant(of: id(slot))
    }

    var node: String { ownerNodeNames.names[0] }

    func id(_ slot: UInt32) -> LeaseID { LeaseID(ids[Int(slot)]) }
    func attached(_ slot: UInt32) -> LeaseEntries { attachedEntries[Int(slot)] }
    func length(_ slot: UInt32) -> Int64 { lengths[Int(slot)] }
    /// Returns whether the lease is suspended (does not count down), whichever node owns it.
    func isSuspended(_ slot: UInt32) -> Bool { ownerNodes[Int(slot)] & Self.suspendedBit != 0 }
    func isOwnedLocally(_ slot: UInt32) -> Bool { ownerNode(slot) == 0 }
    func ownerNodeName(_ slot: UInt32) -> String { isMirrored(slot) ? "" : ownerNodeNames.names[Int(ownerNode(slot))] }
    /// Returns whether an external store manages the lease.
    func isMirrored(_ slot: UInt32) -> Bool { ownerNode(slot) == Self.mirrorOwner }
    /// Returns whether the lease's duration is known. A mirrored lease is created before its duration has been fetched.
    func hasLength(_ slot: UInt32) -> Bool { lengths[Int(slot)] >= 0 }
    private func ownerNode(_ slot: UInt32) -> UInt16 {
        ownerNodes[Int(slot)] & ~(Self.sharedBit | Self.suspendedBit)
    }

    /// Returns whether this is a granted lease, which exists independently of its keys and may have many.
    func isShared(_ slot: UInt32) -> Bool { ownerNodes[Int(slot)] & Self.sharedBit != 0 }

    func info(_ slot: UInt32, now: Int64) -> LeaseInfo {
        let deadline = deadlines.deadline(slot)
        let isSuspended = isSuspended(slot)
        // Only the owner knows the remaining time, so report the full duration for another node's lease.
        let isRemote = deadline < 0 && !deadlines.isPreserved(slot)
        let remaining = isRemote ? length(slot) : max(0, deadline &- now)
        return LeaseInfo(
            id: id(slot), lengthMilliseconds: length(slot), remainingMilliseconds: isSuspended ? nil : remaining,
            renewedAt: renewals[Int(slot)], ownerNode: ownerNodeName(slot), isSuspended: isSuspended,
            namespace: namespace(slot))
    }

    var allLengths: LeaseLengths { LeaseLengths(ids: ids, lengths: lengths) }

    /// The number of slots, including free ones.
    var slotCount: Int { ids.count }

    /// Returns all lease IDs in ascending order, or only those of granted leases if `sharedOnly`. O(n log n).
    func allIDs(sharedOnly: Bool) -> [LeaseID] { ids(in: ids.indices, sharedOnly: sharedOnly).sorted() }

    /// Returns the IDs of the leases in a range of slots, for one tenant or, if `namespace` is nil, for all.
    func ids(in slots: Range<Int>, sharedOnly: Bool, of namespace: Namespace? = nil) -> [LeaseID] {
        slots.filter { slot in
            ids[slot] != 0 && (!sharedOnly || isShared(UInt32(slot)))
                && (namespace.map { self.namespace(UInt32(slot)).hasSameTenant(as: $0) } ?? true)
        }.map { LeaseID(ids[$0]) }
    }

    /// Returns the earliest deadline of this node's leases, so that the simulator can skip to it. O(slots).
    func nextDeadline() -> Int64? {
        var earliest: Int64?
        for slot in ids.indices where ids[slot] != 0 && isOwnedLocally(UInt32(slot)) {
            let deadline = deadlines.deadline(UInt32(slot))
            if deadline >= 0, deadline < earliest ?? .max { earliest = deadline }
        }
        return earliest
    }

    func record(_ slot: UInt32) -> LeaseRecord {
        LeaseRecord(
            slot: slot, length: lengths[Int(slot)], renewedAt: renewals[Int(slot)],
            deadline: deadlines.deadline(slot), ownerNode: ownerNode(slot), isSuspended: isSuspended(slot),
            ownerVersion: ownerVersions[slot])
    }

    // MARK: Writing

    /// Returns an unused lease ID that encodes `slot`. Used for both single-entry and granted leases.
    private mutating func freshID(slot: UInt32) -> Int64 {
        while true {
            nextSerial = (nextSerial &+ 1) & Self.serialMask
            let id = Self.encodedSlotBit | Int64(nextSerial << 24) | Int64(slot)
            if slotsByID[id] == nil { return id }
        }
    }

    /// Allocates a slot, or returns nil if `isFull`. The new lease is not started and has no entries.
    ///
    /// - Parameter namespace: A namespace of the tenant that the lease is granted to.
    mutating func allocate(
        id: LeaseID?, shared: Bool, length: Int64, ownerNode: UInt16 = 0, of namespace: Namespace = .default
    ) -> UInt32? {
        let slot: UInt32
        let old = id.flatMap { isRestoring && !shared ? Self.encodedSlot(of: $0) : nil }
        let isOldSlotFree = old.map { $0 < ids.count && ids[$0] == 0 } ?? false
        if let old, isOldSlotFree {
            slot = UInt32(old)
        } else if let reused = free.popFirst() {
            slot = reused
        } else {
            guard ids.count < maxSlots else { return nil }
            slot = UInt32(ids.count)
            grow()
        }
        let index = Int(slot)
        let chosen = id?.rawValue ?? freshID(slot: slot)
        ids[index] = chosen
        lengths[index] = length
        ownerNodes[index] = ownerNode | (shared ? Self.sharedBit : 0)
        if ownerNode == 0 { ownCount += 1 }
        attachedEntries[index] = .empty
        if shared || id != nil && !isOldSlotFree { slotsByID[chosen] = slot }
        if shared { touched?.insert(chosen) }
        if shared { tenants.insert(LeaseID(chosen), of: namespace) }
        return slot
    }

    mutating func grow() {
        ids.append(0)
        lengths.append(0)
        renewals.append(0)
        attachedEntries.append(.empty)
        ownerNodes.append(0)
        wheel.grow()
    }

    /// Reassigns a granted lease to the tenant of `namespace`.
    mutating func reassign(_ slot: UInt32, to namespace: Namespace) {
        tenants.remove(id(slot))
        tenants.insert(id(slot), of: namespace)
    }

    /// Frees a lease's slot. Its deadline stays readable until the slot is reused, which happens as late as possible.
    mutating func release(_ slot: UInt32) {
        let index = Int(slot)
        guard ids[index] != 0 else { return }
        wheel.cancel(slot)
        if deadlines.isPreserved(slot) { setDeadline(slot, 0) }
        if isOwnedLocally(slot) { ownCount -= 1 }
        if isShared(slot) {
            touched?.insert(ids[index])
            tenants.remove(id(slot))
        }
        if slotsByID[ids[index]] == slot { slotsByID[ids[index]] = nil }
        ids[index] = 0
        attachedEntries[index] = .empty
        ownerVersions[slot] = nil
        heartbeats[slot] = nil
        free.append(slot)
    }

    /// Records a heartbeat for a lease that another node owns.
    mutating func recordHeartbeat(_ slot: UInt32, at monotonic: Int64) { heartbeats[slot] = monotonic }

    /// For a lease that another node owns, returns the milliseconds since this node last received a heartbeat, or nil
    /// if there was none within the lease's duration.
    func heartbeatAge(_ slot: UInt32, now: Moment) -> Int64? {
        guard let last = heartbeats[slot], !isOwnedLocally(slot), !isSuspended(slot) else { return nil }
        let age = now.monotonic &- last
        return age < lengths[Int(slot)] ? age : nil
    }

    /// Starts or restarts a lease with its full duration from `age` milliseconds ago; no deadline if it is suspended.
    mutating func start(_ slot: UInt32, length: Int64, suspended: Bool, age: Int64 = 0, now: Moment) {
        let index = Int(slot)
        if touched != nil, isShared(slot), lengths[index] != length || isSuspended(slot) != suspended {
            touched?.insert(ids[index])
        }
        // A renewal must not copy the storage that a `LeaseLengths` shares.
        if lengths[index] != length { lengths[index] = length }
        renewals[index] = now.unix &- age
        mark(slot, suspended: suspended)
        if !isOwnedLocally(slot) {
            setDeadline(slot, LeaseDeadlines.remoteValue(lengthMilliseconds: length))
            wheel.cancel(slot)
        } else if suspended {
            setDeadline(slot, .max)
            wheel.cancel(slot)
        } else {
            let deadline = now.monotonic &+ length &- age
            setDeadline(slot, deadline)
            wheel.schedule(slot, deadline: deadline, now: now.monotonic)
        }
    }

    mutating func takeTouched() -> Set<Int64> {
        guard let taken = touched else { return [] }
        touched = []
        return taken
    }

    private mutating func mark(_ slot: UInt32, suspended: Bool) {
        let index = Int(slot)
        ownerNodes[index] = suspended ? ownerNodes[index] | Self.suspendedBit : ownerNodes[index] & ~Self.suspendedBit
    }

    /// Restarts a lease with its current duration. A suspended lease stays suspended.
    mutating func renew(_ slot: UInt32, now: Moment) {
        start(slot, length: lengths[Int(slot)], suspended: isSuspended(slot), now: now)
    }

    /// Restarts a lease as of `age` milliseconds ago, unless its deadline is already later.
    mutating func renew(_ slot: UInt32, age: Int64, now: Moment) {
        guard isOwnedLocally(slot), !isSuspended(slot) else { return }
        let age = min(max(age, 0), lengths[Int(slot)])
        let deadline = now.monotonic &+ lengths[Int(slot)] &- age
        renewals[Int(slot)] = max(renewals[Int(slot)], now.unix &- age)
        guard deadline > deadlines.deadline(slot) else { return }
        setDeadline(slot, deadline)
        wheel.schedule(slot, deadline: deadline, now: now.monotonic)
    }

    /// Schedules an expired lease to be checked again at `time`.
    mutating func scheduleRecheck(_ slot: UInt32, at time: Int64, now: Int64) {
        // Otherwise `schedule` would leave it in the earlier bucket, which has just been processed.
        wheel.cancel(slot)
        wheel.schedule(slot, deadline: time, now: now)
    }

    private mutating func setDeadline(_ slot: UInt32, _ value: Int64) {
        if deadlines.preservedCount > 0 {
            preserved.remove(slot)
            deadlines.preservedCount = preserved.count
        }
        deadlines.set(slot, value)
    }

    /// Returns a description of the first violated invariant, or nil if there is none. O(slots).
    func checkInvariants() -> String? {
        let used = ids.indices.filter { ids[$0] != 0 }.map { UInt32($0) }
        if used.count(where: { isOwnedLocally($0) }) != ownCount { return "the number of own leases is wrong" }
        if used.count(where: { isShared($0) }) != tenants.total { return "the number of granted leases is wrong" }
        let marked = used.filter { deadlines.isPreserved($0) }
        let isSame =
            Set(marked.filter { isOwnedLocally($0) }) == preserved.local
            && Set(marked.filter { !isOwnedLocally($0) }) == preserved.remote
            && marked.count == deadlines.preservedCount
        return isSame ? nil : "the preserved leases are not those that are marked"
    }

    // MARK: Preserved leases

    /// The number of preserved leases that this node owns.
    var ownPreservedCount: Int { preserved.local.count }

    /// Marks an expired lease as preserved until it is restarted, released or changes owner. The caller must schedule
    /// the next check.
    mutating func preserve(_ slot: UInt32) {
        setDeadline(slot, LeaseDeadlines.expiredAndPreserved)
        preserved.insert(slot, isLocal: isOwnedLocally(slot))
        deadlines.preservedCount = preserved.count
    }

    /// Clears the preserved mark from another node's leases, because this node no longer knows whether they have
    /// expired.
    mutating func endPreserving(ownedBy ownerNode: String) {
        for slot in preserved.remote where ByteOrder.same(ownerNodeName(slot), ownerNode) { markRemote(slot) }
    }

    /// Returns the names of the nodes that own the leases in a range of slots.
    func ownerNodes(in slots: Range<Int>) -> [String] {
        let used = ownerNumbersInUse(in: slots)
        return ownerNodeNames.names.indices.filter { used[$0] }.map { ownerNodeNames.names[$0] }
    }

    private func ownerNumbersInUse(in slots: Range<Int>) -> [Bool] {
        var used = [Bool](repeating: false, count: ownerNodeNames.names.count)
        for slot in slots where ids[slot] != 0 && Int(ownerNode(UInt32(slot))) < used.count {
            used[Int(ownerNode(UInt32(slot)))] = true
        }
        return used
    }

    /// Returns the slots in the range whose leases the named node owns.
    func slots(ownedBy name: String, in slots: Range<Int>) -> [UInt32] {
        guard let number = ownerNodeNames.number(of: name) else { return [] }
        return slots.filter { ids[$0] != 0 && ownerNode(UInt32($0)) == number }.map { UInt32($0) }
    }

    /// A read-only copy without the structures for finding and expiring leases. It is cheap to create and to retain.
    var readOnlyCopy: LeaseTable {
        var copy = self
        copy.attachedEntries = Column()
        copy.wheel = LeaseWheel()
        copy.free = Deque()
        (copy.slotsByID, copy.ownerVersions, copy.heartbeats) = ([:], [:], [:])
        copy.preserved = PreservedSlots()
        return copy
    }

    // MARK: Leases mirrored from an external store

    /// The duration that limits TTLs until the real one is known. It is that of etcd's shortest lease.
    private static let assumedLength: Int64 = 2_000

    /// Allocates a slot for an external store's lease whose deadline is not known yet. Returns nil if `isFull`.
    mutating func allocateMirrored(_ id: LeaseID, length: Int64? = nil, of namespace: Namespace, now: Moment) -> UInt32?
    {
        let slot: UInt32? = allocate(
            id: id, shared: true, length: length ?? -1, ownerNode: Self.mirrorOwner, of: namespace)
        guard let slot else { return nil }
        renewals[Int(slot)] = now.unix
        setDeadline(slot, LeaseDeadlines.remoteValue(lengthMilliseconds: length ?? Self.assumedLength))
        return slot
    }

    /// Records a mirrored lease's duration and remaining time. If that time passes without an update, the lease is
    /// assumed to have been renewed elsewhere (see `markRemote`).
    mutating func setMirrored(_ slot: UInt32, length: Int64, remaining: Int64, now: Moment) {
        let deadline = now.monotonic &+ remaining
        lengths[Int(slot)] = length
        renewals[Int(slot)] = now.unix &- (length &- remaining)
        mark(slot, suspended: false)
        setDeadline(slot, deadline)
        wheel.schedule(slot, deadline: deadline, now: now.monotonic)
    }

    mutating func suspendMirrored(_ slot: UInt32, length: Int64, renewedAt: Int64) {
        lengths[Int(slot)] = length
        renewals[Int(slot)] = renewedAt
        mark(slot, suspended: true)
        setDeadline(slot, .max)
        wheel.cancel(slot)
    }

    /// Returns the deadline that the external store has reported, in Unix milliseconds, until it has passed.
    func reportedDeadline(_ slot: UInt32) -> Int64? {
        (0..<Int64.max).contains(deadlines.deadline(slot)) ? renewals[Int(slot)] &+ lengths[Int(slot)] : nil
    }

    /// Records that a mirrored lease has expired, so that later readers see a deadline in the past.
    mutating func endMirrored(_ slot: UInt32, now: Moment) {
        setDeadline(slot, max(0, now.monotonic))
        wheel.cancel(slot)
    }

    /// Marks a lease as tracked elsewhere, with an unknown remaining time, and removes it from the timer wheel.
    mutating func markRemote(_ slot: UInt32) {
        setDeadline(slot, LeaseDeadlines.remoteValue(lengthMilliseconds: lengths[Int(slot)]))
        wheel.cancel(slot)
    }

    /// Sets the lease's owner node. The caller must then start the lease.
    mutating func setOwnerNode(_ slot: UInt32, _ ownerNode: UInt16) {
        if isShared(slot) { touched?.insert(ids[Int(slot)]) }
        ownCount += (ownerNode == 0 ? 1 : 0) - (isOwnedLocally(slot) ? 1 : 0)
        ownerNodes[Int(slot)] = ownerNode | (ownerNodes[Int(slot)] & (Self.sharedBit | Self.suspendedBit))
    }

    /// Returns whether an operation with this version may set the lease's owner, and records the version if so. In
    /// whatever order a granted lease's writes arrive, the greatest version determines the owner.
    mutating func claimOwnership(_ slot: UInt32, of version: Version) -> Bool {
        guard isShared(slot) else { return true }
        if let known = ownerVersions[slot], version < known { return false }
        ownerVersions[slot] = version
        return true
    }

    /// Returns the interned number of a node name; 0 is this node. Up to 16,383 names can be distinguished at a time.
    mutating func ownerNodeNumber(_ name: String) -> UInt16 {
        if let number = ownerNodeNames.number(of: name) { return number }
        return ownerNodeNames.add(name, inUse: ownerNodeNames.isFull ? ownerNumbersInUse(in: ids.indices) : [])
    }

    /// Restores a lease to the state saved in `record`.
    mutating func restore(_ record: LeaseRecord, now: Int64) {
        let index = Int(record.slot)
        lengths[index] = record.length
        renewals[index] = record.renewedAt
        setOwnerNode(record.slot, record.ownerNode)
        mark(record.slot, suspended: record.isSuspended)
        ownerVersions[record.slot] = record.ownerVersion
        setDeadline(record.slot, record.deadline)
        if record.deadline == LeaseDeadlines.expiredAndPreserved {
            preserve(record.slot)
            if isOwnedLocally(record.slot) { wheel.schedule(record.slot, deadline: now, now: now) }
        } else if record.deadline == .max || record.deadline < 0 {
            wheel.cancel(record.slot)
        } else {
            wheel.schedule(record.slot, deadline: record.deadline, now: now)
        }
    }

    /// Attaches an entry to its lease, replacing any entry with the same key.
    mutating func attach(_ entry: Entry) {
        if entry.lease != nil { change(entry.deadlineSlot) { $0.attach(entry, isShared: $1) } }
    }

    /// Detaches an entry from its lease, if it is still attached.
    mutating func detach(_ entry: Entry) {
        if entry.lease != nil { change(entry.deadlineSlot) { attached, _ in attached.detach(entry) } }
    }

    /// Detaches entries from their leases. The entries must be sorted by namespace and key.
    mutating func detach(all entries: [Entry]) {
        var rest = entries[...]
        while let first = rest.first {
            let part = rest.prefix { $0.deadlineSlot == first.deadlineSlot }
            if first.lease != nil { change(first.deadlineSlot) { attached, _ in attached.detach(all: part) } }
            rest = rest[part.endIndex...]
        }
    }

    private mutating func change(_ slot: UInt32, _ body: (inout LeaseEntries, _ isShared: Bool) -> Void) {
        var attached = attachedEntries[Int(slot)]
        // Make the tree uniquely referenced, to avoid a copy on write.
        if case .many = attached { attachedEntries[Int(slot)] = .empty }
        body(&attached, isShared(slot))
        attachedEntries[Int(slot)] = attached
    }

    /// Returns up to `limit` slots whose deadline has passed, in deadline order, and whether those are all. The caller
    /// must release or reschedule each one before calling again.
    mutating func due(now: Int64, limit: Int, _ steps: StepCount) -> (slots: [UInt32], isAll: Bool) {
        let deadlines = deadlines
        let found = wheel.advance(to: now, limit: limit, maxChecks: Self.maxChecks) { deadlines.deadline($0) }
        steps.add(found.checks)
        let slots = found.due.sorted {
            (deadlines.deadline($0), ids[Int($0)]) < (deadlines.deadline($1), ids[Int($1)])
        }
        return (slots, found.isDone)
    }
}
