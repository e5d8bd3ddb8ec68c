/// Orders the upstreams by policy, with recently unresponsive servers last.
///
/// This is a pure value type. The caller supplies the time and the randomness.
struct UpstreamOrder {
    private let policy: ForwardPolicy
    private let holdDownMilliseconds: Int64
    private var nextStart = 0
    /// For each server, the time until which it is tried last, in monotonic milliseconds.
    private var heldUntil: [Int64]

    init(_ upstreams: Upstreams, holdDown: Duration) {
        self.init(count: upstreams.servers.count, policy: upstreams.policy, holdDown: holdDown)
    }

    init(count: Int, policy: ForwardPolicy, holdDown: Duration) {
        self.policy = policy
        self.holdDownMilliseconds = holdDown.milliseconds
        self.heldUntil = Array(repeating: .min, count: count)
    }

    /// Returns all server indices in the order to try them for the next query. O(servers).
    mutating func next(now: Int64, random: ForwarderRandom) -> [Int] {
        guard !heldUntil.isEmpty else { return [] }
        var generator = random
        var order = Array(heldUntil.indices)
        switch policy {
        case .sequential: break
        case .random: order.shuffle(using: &generator)
        case .rotate:
            order = Self.rotated(count: order.count, start: nextStart)
            nextStart = (nextStart + 1) % order.count
        }
        return order.filter { heldUntil[$0] <= now } + order.filter { heldUntil[$0] > now }
    }

    /// Returns the indices `0..<count`, beginning at `start` and wrapping around.
    static func rotated(count: Int, start: Int) -> [Int] {
        Array(start..<count) + Array(0..<start)
    }

    /// Records that a server responded, with any RCODE.
    mutating func noteAnswer(from index: Int) {
        guard heldUntil.indices.contains(index) else { return }
        heldUntil[index] = .min
    }

    /// Records that a server timed out or was unreachable.
    mutating func noteSilence(of index: Int, now: Int64) {
        guard heldUntil.indices.contains(index) else { return }
        heldUntil[index] = now &+ holdDownMilliseconds
    }

    /// Returns the indices of the servers that are currently tried last.
    func silent(now: Int64) -> [Int] { heldUntil.indices.filter { heldUntil[$0] > now } }
}
