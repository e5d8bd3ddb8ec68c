/// Orders the upstreams by policy, with recently unresponsive servers last.
///
/// This is a pure value type. The caller supplies the time and the randomness.
struct UpstreamOrder {
    private let policy: ForwardPolicy
    private let holdDownMilliseconds: Int64
    private var nextStart = 0
    /// For each server, the time until which it is tried last, in monotonic milliseconds.
    private var holdDownUntil: [Int64]

    init(_ upstreams: Upstreams, holdDown: Duration) {
        self.init(count: upstreams.servers.count, policy: upstreams.policy, holdDown: holdDown)
    }

    init(count: Int, policy: ForwardPolicy, holdDown: Duration) {
        self.policy = policy
        self.holdDownMilliseconds = holdDown.milliseconds
        self.holdDownUntil = Array(repeating: .min, count: count)
    }

    /// Returns all server indices in the order to try them for the next query. O(servers).
    mutating func next(now: Int64, random: ForwarderRandom) -> [Int] {
        guard !holdDownUntil.isEmpty else { return [] }
        var generator = random
        var order = Array(holdDownUntil.indices)
        switch policy {
        case .sequential: break
        case .random: order.shuffle(using: &generator)
        case .rotate:
            order = Self.rotated(count: order.count, start: nextStart)
            nextStart = (nextStart + 1) % order.count
        }
        return order.filter { holdDownUntil[$0] <= now } + order.filter { holdDownUntil[$0] > now }
    }

    /// Returns the indices `0..<count`, beginning at `start` and wrapping around.
    static func rotated(count: Int, start: Int) -> [Int] {
        Array(start..<count) + Array(0..<start)
    }

    /// Records that a server responded, with any RCODE.
    mutating func recordResponse(from index: Int) {
        guard holdDownUntil.indices.contains(index) else { return }
        holdDownUntil[index] = .min
    }

    /// Records that a server timed out or was unreachable.
    mutating func recordNoResponse(of index: Int, now: Int64) {
        guard holdDownUntil.indices.contains(index) else { return }
        holdDownUntil[index] = now &+ holdDownMilliseconds
    }

    /// Returns the indices of the servers that are currently tried last.
    func unresponsive(now: Int64) -> [Int] { holdDownUntil.indices.filter { holdDownUntil[$0] > now } }
}
