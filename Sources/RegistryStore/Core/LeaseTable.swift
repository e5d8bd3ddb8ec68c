import DequeModule

/// All leases as columns indexed by slot: 50 bytes and a deadline per lease, no object for those with one key.
///
/// The id of a lease of one entry holds its slot, so that it needs no index: bit 62, 38 bits of a counter that starts
/// at a random place, 24 bits of slot. Granted leases, whose ids clients may choose, are found through a dictionary.
struct LeaseTable {
    let deadlines: LeaseDeadlines
    /// 0 marks a free slot.
    var ids = Column<Int64>()
    private var lengths = Column<Int64>()
    private var renewals = Column<Int64>()
    private var owners = Column<LeaseOwner>()
    /// The number of the node that counts the lease; the top bit marks a granted one, the next one that does not run.
    private var homes = Column<UInt16>()
    /// Granted leases can be told of by several operations: the version of the one that made the home what it is.
    private var homeVersions: [UInt32: Version] = [:]
    /// When the last heartbeat for a lease that another node counts came here, in monotonic milliseconds.
    private var heartbeats: [UInt32: Int64] = [:]
    private var wheel = LeaseWheel()
    var free = Deque<UInt32>()
    /// Leases come back from a disk (`beginRestoring`).
    var isRestoring = false
    /// Leases whose id does not tell the slot: granted ones and those of other nodes.
    private var granted: [Int64: UInt32] = [:]
    /// The tenant of each granted lease. A single-entry lease belongs to the tenant of its entry.
    private(set) var tenants = LeaseTenants()
    /// Names of nodes that count leases; the first is this node's.
    private var homeNames: HomeNames
    private var nextSerial: UInt64
    let slotsMax: Int
    /// Leases that this node counts, suspended ones included.
    private(set) var ownCount = 0
    /// Slots of leases that are over and preserved: those that this node counts, and those of homes that are gone.
    private var ownPreserved: Set<UInt32> = []
    private var othersPreserved: Set<UInt32> = []
    /// Granted leases that changed, for who keeps them on a disk; nil when nobody does.
    var touched: Set<Int64>?

    private static let sharedMark = UInt16(1) << 15
    private static let suspendedMark = UInt16(1) << 14
    /// The home of leases that an external store counts.
    private static let mirrorHome = suspendedMark - 1
    private static let ownMark = Int64(1) << 62
    private static let serialMask = (UInt64(1) << 38) - 1
    /// Leases looked at in one go for whether they have run out.
    private static let looksMax = 4_096

    init(node: String, origin: UInt64, slotsMax: Int) {
        self.slotsMax = min(slotsMax, 1 << 24)
        deadlines = LeaseDeadlines(capacity: self.slotsMax)
        homeNames = HomeNames(node: node, capacity: Int(Self.mirrorHome))
        nextSerial = origin & Self.serialMask
    }

    var count: Int { ids.count - free.count }
    var isFull: Bool { free.isEmpty && ids.count >= slotsMax }

    // MARK: Reading

    /// The slot of a live lease.
    func slot(of id: LeaseID) -> UInt32? {
        if let slot = Self.ownSlot(of: id), slot < ids.count, ids[slot] == id.rawValue { return UInt32(slot) }
        return granted[id.rawValue]
    }

    /// The slot that the id of a lease of one entry holds; nil for other ids.
    static func ownSlot(of id: LeaseID) -> Int? {
        id.rawValue & ownMark != 0 && id.rawValue > 0 ? Int(id.rawValue & 0xff_ffff) : nil
    }

    /// The slot of a live lease of a tenant, whatever kind of its namespaces is given; nil for those of others.
    func slot(of id: LeaseID, in namespace: Namespace) -> UInt32? {
        slot(of: id).flatMap { self.namespace($0).isOfSameTenant(as: namespace) ? $0 : nil }
    }

    /// Whose a lease is: a namespace of its tenant.
    func namespace(_ slot: UInt32) -> Namespace {
        guard isShared(slot) else { return owner(slot).first?.namespace ?? .default }
        return tenants.tenant(of: id(slot))
    }

    /// The name of this node.
    var node: String { homeNames.names[0] }

    func id(_ slot: UInt32) -> LeaseID { LeaseID(ids[Int(slot)]) }
    func owner(_ slot: UInt32) -> LeaseOwner { owners[Int(slot)] }
    func length(_ slot: UInt32) -> Int64 { lengths[Int(slot)] }
    /// Whether the lease does not run, wherever it is counted.
    func isSuspended(_ slot: UInt32) -> Bool { homes[Int(slot)] & Self.suspendedMark != 0 }
    /// Whether this node counts the lease.
    func isHome(_ slot: UInt32) -> Bool { home(slot) == 0 }
    func homeName(_ slot: UInt32) -> String { isMirrored(slot) ? "" : homeNames.names[Int(home(slot))] }
    /// Whether an external store counts the lease.
    func isMirrored(_ slot: UInt32) -> Bool { home(slot) == Self.mirrorHome }
    /// Whether the length of the lease is known; that of a mirrored one comes later than the lease.
    func hasLength(_ slot: UInt32) -> Bool { lengths[Int(slot)] >= 0 }
    private func home(_ slot: UInt32) -> UInt16 {
        homes[Int(slot)] & ~(Self.sharedMark | Self.suspendedMark)
    }

    /// Whether the lease was granted by itself and may own many keys.
    func isShared(_ slot: UInt32) -> Bool { homes[Int(slot)] & Self.sharedMark != 0 }

    func info(_ slot: UInt32, now: Int64) -> LeaseInfo {
        let deadline = deadlines.deadline(slot)
        let isSuspended = isSuspended(slot)
        // A lease counted elsewhere is shown with its whole length: what is left is known only there.
        let isElsewhere = deadline < 0 && !deadlines.isPreserved(slot)
        let remaining = isElsewhere ? length(slot) : max(0, deadline &- now)
        return LeaseInfo(
            id: id(slot), lengthMilliseconds: length(slot), remainingMilliseconds: isSuspended ? nil : remaining,
            renewedAt: renewals[Int(slot)], home: homeName(slot), isSuspended: isSuspended, namespace: namespace(slot))
    }

    /// How many slots there are, free ones included.
    var slotCount: Int { ids.count }

    /// Ids in ascending order; only granted ones when `sharedOnly`. O(n log n).
    func allIDs(sharedOnly: Bool) -> [LeaseID] { ids(in: ids.indices, sharedOnly: sharedOnly).sorted() }

    /// Ids of the leases in some slots.
    ///
    /// - Parameter namespace: whose; nil: all tenants'.
    func ids(in slots: Range<Int>, sharedOnly: Bool, of namespace: Namespace? = nil) -> [LeaseID] {
        slots.filter { slot in
            ids[slot] != 0 && (!sharedOnly || isShared(UInt32(slot)))
                && (namespace.map { self.namespace(UInt32(slot)).isOfSameTenant(as: $0) } ?? true)
        }.map { LeaseID(ids[$0]) }
    }

    /// The earliest deadline counted here. O(slots); for the simulator, which jumps from event to event.
    func nextDeadline() -> Int64? {
        var earliest: Int64?
        for slot in ids.indices where ids[slot] != 0 && isHome(UInt32(slot)) {
            let deadline = deadlines.deadline(UInt32(slot))
            if deadline >= 0, deadline < earliest ?? .max { earliest = deadline }
        }
        return earliest
    }

    func record(_ slot: UInt32) -> LeaseRecord {
        LeaseRecord(
            slot: slot, length: lengths[Int(slot)], renewedAt: renewals[Int(slot)],
            deadline: deadlines.deadline(slot), home: home(slot), isSuspended: isSuspended(slot),
            homeVersion: homeVersions[slot])
    }

    // MARK: Writing

    /// An id that no lease has: for a lease of one entry in `slot`, or a granted one.
    private mutating func freshID(slot: UInt32) -> Int64 {
        while true {
            nextSerial = (nextSerial &+ 1) & Self.serialMask
            let id = Self.ownMark | Int64(nextSerial << 24) | Int64(slot)
            if granted[id] == nil { return id }
        }
    }

    /// Takes a slot; nil when `isFull`. The lease neither runs nor owns anything yet.
    ///
    /// - Parameter namespace: of the tenant that it is granted to.
    mutating func allocate(
        id: LeaseID?, shared: Bool, length: Int64, home: UInt16 = 0, of namespace: Namespace = .default
    ) -> UInt32? {
        let slot: UInt32
        let old = id.flatMap { isRestoring && !shared ? Self.ownSlot(of: $0) : nil }
        let isOldPlace = old.map { $0 < ids.count && ids[$0] == 0 } ?? false
        if let old, isOldPlace {
            slot = UInt32(old)
        } else if let reused = free.popFirst() {
            slot = reused
        } else {
            guard ids.count < slotsMax else { return nil }
            slot = UInt32(ids.count)
            grow()
        }
        let index = Int(slot)
        let chosen = id?.rawValue ?? freshID(slot: slot)
        ids[index] = chosen
        lengths[index] = length
        homes[index] = home | (shared ? Self.sharedMark : 0)
        if home == 0 { ownCount += 1 }
        owners[index] = .nobody
        if shared || id != nil && !isOldPlace { granted[chosen] = slot }
        if shared { touched?.insert(chosen) }
        if shared { tenants.insert(LeaseID(chosen), of: namespace) }
        return slot
    }

    mutating func grow() {
        ids.append(0)
        lengths.append(0)
        renewals.append(0)
        owners.append(.nobody)
        homes.append(0)
        wheel.grow()
    }

    /// Makes a granted lease the namespace's tenant's.
    mutating func give(_ slot: UInt32, to namespace: Namespace) {
        tenants.remove(id(slot))
        tenants.insert(id(slot), of: namespace)
    }

    /// Ends a lease. Its deadline stays readable until the slot is used again, which happens as late as possible.
    mutating func release(_ slot: UInt32) {
        let index = Int(slot)
        guard ids[index] != 0 else { return }
        wheel.cancel(slot)
        if deadlines.isPreserved(slot) { setDeadline(slot, 0) }
        if isHome(slot) { ownCount -= 1 }
        if isShared(slot) {
            touched?.insert(ids[index])
            tenants.remove(id(slot))
        }
        if granted[ids[index]] == slot { granted[ids[index]] = nil }
        ids[index] = 0
        owners[index] = .nobody
        homeVersions[slot] = nil
        heartbeats[slot] = nil
        free.append(slot)
    }

    /// Notes a heartbeat for a lease that another node counts.
    mutating func noteHeartbeat(_ slot: UInt32, now: Moment) { heartbeats[slot] = now.monotonic }

    /// How many milliseconds ago an owner renewed a lease here that another node counts, if that was within its length.
    func heartbeatAge(_ slot: UInt32, now: Moment) -> Int64? {
        guard let last = heartbeats[slot], !isHome(slot), !isSuspended(slot) else { return nil }
        let age = now.monotonic &- last
        return age < lengths[Int(slot)] ? age : nil
    }

    /// Starts or restarts the lease: its full length from `age` milliseconds ago, or no running at all while suspended.
    mutating func start(_ slot: UInt32, length: Int64, suspended: Bool, age: Int64 = 0, now: Moment) {
        let index = Int(slot)
        if touched != nil, isShared(slot), lengths[index] != length || isSuspended(slot) != suspended {
            touched?.insert(ids[index])
        }
        lengths[index] = length
        renewals[index] = now.unix &- age
        mark(slot, suspended: suspended)
        if !isHome(slot) {
            setDeadline(slot, LeaseDeadlines.elsewhere(lengthMilliseconds: length))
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
        homes[index] = suspended ? homes[index] | Self.suspendedMark : homes[index] & ~Self.suspendedMark
    }

    /// Restarts the lease with the length it has; a suspended one stays so.
    mutating func renew(_ slot: UInt32, now: Moment) {
        start(slot, length: lengths[Int(slot)], suspended: isSuspended(slot), now: now)
    }

    /// Restarts the lease as of `age` milliseconds ago, unless it runs longer already.
    mutating func renew(_ slot: UInt32, age: Int64, now: Moment) {
        guard isHome(slot), !isSuspended(slot) else { return }
        let age = min(max(age, 0), lengths[Int(slot)])
        let deadline = now.monotonic &+ lengths[Int(slot)] &- age
        renewals[Int(slot)] = max(renewals[Int(slot)], now.unix &- age)
        guard deadline > deadlines.deadline(slot) else { return }
        setDeadline(slot, deadline)
        wheel.schedule(slot, deadline: deadline, now: now.monotonic)
    }

    /// Has a lease that has run out looked at again later.
    mutating func lookAgain(_ slot: UInt32, at time: Int64, now: Int64) {
        // The wheel would leave it in the bucket that has just been passed.
        wheel.cancel(slot)
        wheel.schedule(slot, deadline: time, now: now)
    }

    private mutating func setDeadline(_ slot: UInt32, _ value: Int64) {
        if deadlines.preservedCount > 0 {
            ownPreserved.remove(slot)
            othersPreserved.remove(slot)
            deadlines.preservedCount = ownPreserved.count + othersPreserved.count
        }
        deadlines.set(slot, value)
    }

    /// What is wrong with the counts, nil when nothing is. O(slots).
    func checkInvariants() -> String? {
        let used = ids.indices.filter { ids[$0] != 0 }.map { UInt32($0) }
        if used.count(where: { isHome($0) }) != ownCount { return "the number of own leases is wrong" }
        if used.count(where: { isShared($0) }) != tenants.total { return "the number of granted leases is wrong" }
        let preserved = used.filter { deadlines.isPreserved($0) }
        let isSame =
            Set(preserved.filter { isHome($0) }) == ownPreserved
            && Set(preserved.filter { !isHome($0) }) == othersPreserved && preserved.count == deadlines.preservedCount
        return isSame ? nil : "the preserved leases are not those that are marked"
    }

    // MARK: Leases that are over and preserved

    /// Leases that this node counts and preserves.
    var ownPreservedCount: Int { ownPreserved.count }

    /// Marks a lease as over and preserved, until it is started, ended or counted elsewhere. The caller has it looked
    /// at again.
    mutating func preserve(_ slot: UInt32) {
        setDeadline(slot, LeaseDeadlines.overAndPreserved)
        if isHome(slot) { ownPreserved.insert(slot) } else { othersPreserved.insert(slot) }
        deadlines.preservedCount = ownPreserved.count + othersPreserved.count
    }

    /// Takes the mark off the leases that another node counts: whether they are over is not known here any more.
    mutating func endPreserving(countedBy home: String) {
        for slot in othersPreserved where ByteOrder.same(homeName(slot), home) { rest(slot) }
    }

    /// The names of the nodes that count the leases in some slots.
    func homes(in slots: Range<Int>) -> [String] {
        let used = homeNumbersInUse(in: slots)
        return homeNames.names.indices.filter { used[$0] }.map { homeNames.names[$0] }
    }

    private func homeNumbersInUse(in slots: Range<Int>) -> [Bool] {
        var used = [Bool](repeating: false, count: homeNames.names.count)
        for slot in slots where ids[slot] != 0 && Int(home(UInt32(slot))) < used.count {
            used[Int(home(UInt32(slot)))] = true
        }
        return used
    }

    /// Those of some slots whose leases a node counts.
    func slots(countedBy name: String, in slots: Range<Int>) -> [UInt32] {
        guard let number = homeNames.number(of: name) else { return [] }
        return slots.filter { ids[$0] != 0 && home(UInt32($0)) == number }.map { UInt32($0) }
    }

    /// The same without what only finds and ends leases: a copy that costs nothing to make and little to have.
    var facts: LeaseTable {
        var facts = self
        facts.owners = Column()
        facts.wheel = LeaseWheel()
        facts.free = Deque()
        (facts.granted, facts.homeVersions, facts.heartbeats) = ([:], [:], [:])
        (facts.ownPreserved, facts.othersPreserved) = ([], [])
        return facts
    }

    // MARK: Leases that an external store counts

    /// What a lease is taken for until its length is known: its half is the TTL of what has neither TTL nor lease, an
    /// hour, and shortens no usual one.
    private static let assumedLength: Int64 = 7_200_000

    /// Takes a slot for a lease of an external store, of which only the id is known yet; nil when `isFull`.
    mutating func allocateMirrored(_ id: LeaseID, of namespace: Namespace) -> UInt32? {
        guard let slot = allocate(id: id, shared: true, length: -1, home: Self.mirrorHome, of: namespace) else {
            return nil
        }
        setDeadline(slot, LeaseDeadlines.elsewhere(lengthMilliseconds: Self.assumedLength))
        return slot
    }

    /// Notes the length of a mirrored lease and what is left of it. When that is over without a later word the lease
    /// was renewed elsewhere: it rests.
    mutating func setMirrored(_ slot: UInt32, length: Int64, remaining: Int64, now: Moment) {
        let deadline = now.monotonic &+ remaining
        lengths[Int(slot)] = length
        renewals[Int(slot)] = now.unix &- (length &- remaining)
        mark(slot, suspended: false)
        setDeadline(slot, deadline)
        wheel.schedule(slot, deadline: deadline, now: now.monotonic)
    }

    /// Notes that a mirrored lease does not run.
    mutating func suspendMirrored(_ slot: UInt32, length: Int64, renewedAt: Int64) {
        lengths[Int(slot)] = length
        renewals[Int(slot)] = renewedAt
        mark(slot, suspended: true)
        setDeadline(slot, .max)
        wheel.cancel(slot)
    }

    /// Milliseconds since the end of a mirrored lease, as it is known here; nil when it is not.
    func millisecondsOverdue(_ slot: UInt32, now: Moment) -> Int64? {
        guard isMirrored(slot), hasLength(slot), !isSuspended(slot) else { return nil }
        return now.unix &- renewals[Int(slot)] &- lengths[Int(slot)]
    }

    /// Notes that a mirrored lease ended when it was to: who looks at its entries again reads when that was.
    mutating func endMirrored(_ slot: UInt32, overdue: Int64, now: Moment) {
        setDeadline(slot, max(0, now.monotonic &- overdue))
        wheel.cancel(slot)
    }

    /// Marks a lease as counted elsewhere, how far is not known.
    mutating func rest(_ slot: UInt32) {
        setDeadline(slot, LeaseDeadlines.elsewhere(lengthMilliseconds: lengths[Int(slot)]))
        wheel.cancel(slot)
    }

    /// Makes `home` the node that counts this lease, which the caller then starts.
    mutating func setHome(_ slot: UInt32, _ home: UInt16) {
        if isShared(slot) { touched?.insert(ids[Int(slot)]) }
        ownCount += (home == 0 ? 1 : 0) - (isHome(slot) ? 1 : 0)
        homes[Int(slot)] = home | (homes[Int(slot)] & (Self.sharedMark | Self.suspendedMark))
    }

    /// Whether an operation of this version may say who counts a granted lease; notes it when so. Every order of the
    /// lease's writes ends with the home that the greatest of them names.
    mutating func takesHome(_ slot: UInt32, of version: Version) -> Bool {
        guard isShared(slot) else { return true }
        if let known = homeVersions[slot], version < known { return false }
        homeVersions[slot] = version
        return true
    }

    /// The number of a node's name; 0 is this node. Up to 16,383 names are told apart at a time.
    mutating func homeNumber(_ name: String) -> UInt16 {
        if let number = homeNames.number(of: name) { return number }
        return homeNames.add(name, inUse: homeNames.isFull ? homeNumbersInUse(in: ids.indices) : [])
    }

    /// Puts the numbers back as they were.
    mutating func restore(_ record: LeaseRecord, now: Int64) {
        let index = Int(record.slot)
        lengths[index] = record.length
        renewals[index] = record.renewedAt
        setHome(record.slot, record.home)
        mark(record.slot, suspended: record.isSuspended)
        homeVersions[record.slot] = record.homeVersion
        setDeadline(record.slot, record.deadline)
        if record.deadline == LeaseDeadlines.overAndPreserved {
            preserve(record.slot)
            if isHome(record.slot) { wheel.schedule(record.slot, deadline: now, now: now) }
        } else if record.deadline == .max || record.deadline < 0 {
            wheel.cancel(record.slot)
        } else {
            wheel.schedule(record.slot, deadline: record.deadline, now: now)
        }
    }

    /// Hangs an entry on its lease, in the place of its predecessor of the same key.
    mutating func attach(_ entry: Entry) {
        if entry.lease != nil { change(entry.deadlineSlot) { $0.attach(entry, isShared: $1) } }
    }

    /// Takes an entry off its lease, if it still hangs there.
    mutating func detach(_ entry: Entry) {
        if entry.lease != nil { change(entry.deadlineSlot) { owner, _ in owner.detach(entry) } }
    }

    /// Takes entries off their leases, given in the order of namespaces and keys.
    mutating func detach(all entries: [Entry]) {
        var rest = entries[...]
        while let first = rest.first {
            let part = rest.prefix { $0.deadlineSlot == first.deadlineSlot }
            if first.lease != nil { change(first.deadlineSlot) { owner, _ in owner.detach(all: part) } }
            rest = rest[part.endIndex...]
        }
    }

    private mutating func change(_ slot: UInt32, _ body: (inout LeaseOwner, _ isShared: Bool) -> Void) {
        var owner = owners[Int(slot)]
        // Else a tree of keys would be one of two copies.
        if case .many = owner { owners[Int(slot)] = .nobody }
        body(&owner, isShared(slot))
        owners[Int(slot)] = owner
    }

    /// Slots of leases that have run out here, in the order of their deadlines, at most `limit`, and whether there are
    /// no more. The caller ends each of them before it asks again.
    mutating func due(now: Int64, limit: Int, _ steps: StepCount) -> (slots: [UInt32], isAll: Bool) {
        let deadlines = deadlines
        let found = wheel.advance(to: now, limit: limit, looksMax: Self.looksMax) { deadlines.deadline($0) }
        steps.add(found.looks)
        let slots = found.due.sorted {
            (deadlines.deadline($0), ids[Int($0)]) < (deadlines.deadline($1), ids[Int($1)])
        }
        return (slots, found.isDone)
    }
}
