/// A timer wheel that finds leases that may have expired. Slots are linked through arrays, so it needs no per-lease
/// objects.
///
/// A slot is in the bucket of a tick at or before its deadline. A renewal does not move it: when the bucket comes due,
/// the real deadline is read and the slot is moved accordingly. Deadlines beyond the wheel's span go in the farthest
/// bucket and are rechecked from there. All operations except `advance` are O(1).
struct LeaseWheel {
    /// The base-2 logarithm of the milliseconds that one bucket covers.
    private static let tickBits: Int64 = 6
    /// The number of buckets, which gives a span of 4.4 minutes.
    private static let bucketCount = 4096

    private var buckets = [SlotList](repeating: SlotList(), count: LeaseWheel.bucketCount)
    private var links = SlotLinks()
    /// The bucket that holds each slot, or `unlinked`. The slot is checked at that bucket's next tick.
    private var slotBuckets = Column<UInt16>()
    /// The first tick whose bucket may hold due slots. Nil until the first slot is scheduled.
    private var firstTick: Int64?

    private static func tick(_ milliseconds: Int64) -> Int64 { milliseconds >> tickBits }
    private static func bucket(_ tick: Int64) -> Int { Int(tick & lastBucket) }
    private static let lastBucket = Int64(bucketCount - 1)
    private static let unlinked = UInt16.max

    /// Adds capacity for one more slot.
    mutating func grow() {
        links.grow()
        slotBuckets.append(Self.unlinked)
    }

    /// Moves a slot to the bucket for its deadline. A slot in an earlier bucket is left there, because it will be
    /// rechecked in time.
    mutating func schedule(_ slot: UInt32, deadline: Int64, now: Int64) {
        let current = firstTick ?? Self.tick(now)
        firstTick = current
        let wanted = min(max(Self.tick(deadline), current), current + Self.lastBucket)
        let slotBucket = slotBuckets[Int(slot)]
        if slotBucket != Self.unlinked {
            // The next tick at which the slot's present bucket comes due.
            let next = current + ((Int64(slotBucket) - current) & Self.lastBucket)
            if next <= wanted { return }
            cancel(slot)
        }
        link(slot, tick: wanted)
    }

    private mutating func link(_ slot: UInt32, tick: Int64) {
        links.append(slot, to: &buckets[Self.bucket(tick)])
        slotBuckets[Int(slot)] = UInt16(Self.bucket(tick))
    }

    /// Takes a slot out of the wheel.
    mutating func cancel(_ slot: UInt32) {
        let slotBucket = slotBuckets[Int(slot)]
        guard slotBucket != Self.unlinked else { return }
        links.remove(slot, from: &buckets[Int(slotBucket)])
        slotBuckets[Int(slot)] = Self.unlinked
    }

    /// The result of `advance`.
    struct Advance {
        /// Slots whose deadline has passed.
        var due: [UInt32] = []
        /// The number of slots examined.
        var checks = 0
        /// Whether another call with the same time would find nothing more.
        var isDone = true
    }

    /// Advances to `now` and returns up to `limit` slots whose deadline has passed. They stay in the wheel until they
    /// are cancelled or rescheduled. One call covers at most one revolution and examines at most `maxChecks` slots.
    mutating func advance(
        to now: Int64, limit: Int, maxChecks: Int = .max, deadline: (UInt32) -> Int64
    ) -> Advance {
        var advance = Advance()
        let target = Self.tick(now)
        guard let firstTick, target >= firstTick else { return advance }
        var hasMoved = false
        // One revolution visits every slot.
        for tick in max(firstTick, target - Self.lastBucket)...target {
            self.firstTick = tick
            var slot = buckets[Self.bucket(tick)].first
            while slot != SlotLinks.none {
                guard advance.checks < maxChecks, advance.due.count < limit || deadline(slot) > now else {
                    // Due slots are still linked here, and the caller removes them before advancing again. Slots that
                    // are due later in this tick stay at the front and are rechecked then.
                    advance.isDone = advance.due.isEmpty && !hasMoved && tick == target
                    return advance
                }
                let following = links.following(slot)
                let end = deadline(slot)
                advance.checks += 1
                if end > now {
                    // Move it at most to the last tick before this bucket recurs, or this loop would visit it again.
                    let wanted = min(max(Self.tick(end), target), tick + Self.lastBucket)
                    if wanted != tick {
                        cancel(slot)
                        link(slot, tick: wanted)
                        hasMoved = true
                    }
                } else {
                    advance.due.append(slot)
                }
                slot = following
            }
        }
        return advance
    }
}
