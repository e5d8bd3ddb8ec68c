import Synchronization

/// The source of random message IDs and server order. Tests inject their own.
package struct ForwarderRandom: RandomNumberGenerator, Sendable {
    private let bits: @Sendable () -> UInt64

    /// Wraps a thread-safe function that returns 64 random bits.
    package init(_ bits: @escaping @Sendable () -> UInt64) {
        self.bits = bits
    }

    /// The system's cryptographically secure generator. Message IDs must be unpredictable (RFC 5452 §4.3).
    package static let system = ForwarderRandom { systemBlock.withLock { $0.next() } }

    private static let systemBlock = Mutex(Block())

    /// The next 64 random bits.
    package func next() -> UInt64 { bits() }

    /// Fetches random bits from the kernel in blocks, to save a system call for each query.
    private struct Block {
        private var words = [UInt64](repeating: 0, count: 32)
        private var remaining = 0

        mutating func next() -> UInt64 {
            if remaining == 0 {
                guard fillWithRandomBits(&words) else { return .random(in: .min ... .max) }
                remaining = words.count
            }
            remaining -= 1
            return words[remaining]
        }
    }
}
