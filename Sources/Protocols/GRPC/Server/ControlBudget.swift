import NIOCore

/// A token bucket that detects floods of control frames. Each frame that advances no call costs one token; elapsed time
/// and sent frames add tokens.
///
/// Sent frames earn tokens because gRPC clients react to received data with window updates and bandwidth-estimation
/// pings. A client that pings every few seconds stays far below the limit.
struct ControlBudget {
    private static let perFrameSent = 4

    private let limit: Int
    private let perSecond: Int
    private var credit: Int
    private var refilled: NIODeadline

    init(limit: Int, perSecond: Int, now: NIODeadline) {
        self.limit = limit
        self.perSecond = perSecond
        credit = limit
        refilled = now
    }

    mutating func sentFrame() { credit = min(limit, credit + Self.perFrameSent) }

    /// Spends one token. Returns false if none is left.
    mutating func spend(now: @autoclosure () -> NIODeadline) -> Bool {
        if credit == 0 {
            let now = now()
            // Cap the nanoseconds at one hour, so that the multiplication below cannot overflow.
            let elapsed = min((now - refilled).nanoseconds, 3_600_000_000_000)
            let earned = Int(elapsed / 1_000_000) * perSecond / 1000
            guard earned > 0 else { return false }
            credit = min(limit, earned)
            refilled = now
        }
        credit -= 1
        return true
    }
}
