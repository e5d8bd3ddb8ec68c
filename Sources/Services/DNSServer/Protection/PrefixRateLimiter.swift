import DNSWire
import RegistryStore
import Synchronization

/// Limits the rate of events for each client network: an IPv4 /24 or an IPv6 /56. All threads share it without locks.
///
/// It uses the generic cell rate algorithm. Each event adds `1 / rate` seconds to its network's *backlog*, which
/// drains in real time, and an event is refused if the backlog would exceed one second. A network can therefore send a
/// burst of `rate` events, and then `rate` per second.
///
/// The table has a fixed size. A keyed hash assigns each network to a set of four entries, and a new network replaces
/// the entry with the smallest backlog. Queries from many spoofed networks thus displace each other, and not the
/// network that is being limited.
///
/// SAFETY: `entries` holds `setCount * ways` atomic words from `init` to `deinit`. Zeroed memory is a valid
/// `Atomic<UInt64>`. A set's number is reduced modulo `setCount`, and all accesses are atomic.
@safe
final class PrefixRateLimiter: @unchecked Sendable {
    private static var ways: Int { 4 }
    /// An entry holds 16 bits of the network's hash, and below them the time at which its backlog is empty.
    private static var timeMask: UInt64 { 1 << 48 - 1 }
    /// Times are in ticks of 16 ns, and wrap around every 52 days.
    private static var ticksPerSecond: UInt64 { 62_500_000 }
    /// A larger backlog is really a time in the past. It is more than a second because each thread uses the time at
    /// which its batch began.
    private static var maxBacklog: UInt64 { 10 * ticksPerSecond }

    private let entries: UnsafeMutablePointer<Atomic<UInt64>>
    private let setCount: Int
    private let key: KeyedHash.Key
    private let evictions = Atomic<UInt64>(0)

    /// The default size holds 65,536 networks in 512 KiB. Untouched pages use no physical memory.
    init(setCount: Int = 16_384, key: KeyedHash.Key = .random()) {
        self.setCount = setCount
        self.key = key
        let count = setCount * Self.ways
        let size = count * MemoryLayout<Atomic<UInt64>>.stride
        unsafe entries = RawBlock.allocate(size).pointer(at: 0, count: size)
            .bindMemory(to: Atomic<UInt64>.self, capacity: count)
    }

    deinit { unsafe RawBlock(allocatedAt: UInt(bitPattern: entries)).free() }

    /// The number of networks that were replaced while they still had a backlog.
    var evictionCount: UInt64 { evictions.load(ordering: .relaxed) }

    /// Counts an event and returns true, or returns false if the client's network is over the limit.
    ///
    /// - Parameters:
    ///   - rate: Events per second, at least 1.
    ///   - now: The time in monotonic milliseconds.
    func admit(_ client: IPAddress, rate: Int, now: Int64) -> Bool {
        var hasher = KeyedHash(key)
        hasher.append(client.rateLimitPrefix)
        let hash = hasher.value()
        let tag = hash & ~Self.timeMask
        let set = unsafe entries + Int(hash & Self.timeMask) % setCount &* Self.ways
        let ticks = UInt64(truncatingIfNeeded: now) &* (Self.ticksPerSecond / 1_000)
        let cost = Self.ticksPerSecond / UInt64(max(rate, 1))
        while true {
            var chosen = (way: 0, entry: UInt64(0), backlog: UInt64.max)
            for way in 0..<Self.ways {
                let entry = unsafe set[way].load(ordering: .relaxed)
                let remaining = (entry &- ticks) & Self.timeMask
                let backlog = remaining > Self.maxBacklog ? 0 : remaining
                let isOwn = entry & ~Self.timeMask == tag
                if isOwn || backlog < chosen.backlog { chosen = (way, entry, backlog) }
                if isOwn { break }
            }
            let isOwn = chosen.entry & ~Self.timeMask == tag
            let backlog = (isOwn ? chosen.backlog : 0) &+ cost
            guard backlog <= Self.ticksPerSecond else { return false }
            let (isStored, _) = unsafe set[chosen.way].compareExchange(
                expected: chosen.entry, desired: tag | (ticks &+ backlog) & Self.timeMask, ordering: .relaxed)
            guard isStored else { continue }
            if !isOwn, chosen.backlog > 0 { evictions.add(1, ordering: .relaxed) }
            return true
        }
    }
}

extension IPAddress {
    /// The /24 or /56 prefix as a number. The top bit separates the address families.
    fileprivate var rateLimitPrefix: UInt64 {
        isIPv4 ? 1 << 63 | UInt64(truncatingIfNeeded: bits) >> 8 : UInt64(truncatingIfNeeded: bits >> 72)
    }

    /// The network that shares a rate limit with this client.
    var rateLimitNetwork: IPNetwork? {
        let prefixLength = isIPv4 ? 24 : 56
        let bytes = octets.enumerated().map { $0.offset < prefixLength / 8 ? $0.element : 0 }
        return IPNetwork(octets: bytes, prefixLength: prefixLength)
    }
}
