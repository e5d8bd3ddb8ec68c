package import RegistryStore
import Synchronization

/// Generates request IDs in Amalgam8's format: ten letters fixed per process, nanoseconds since 1970, and a counter.
package final class RequestIDs: Sendable {
    private let prefix: [UInt8]
    private let clock: RegistryClock
    private let counter = Atomic<UInt64>(0)

    package init(clock: RegistryClock) {
        let letters = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz".utf8)
        prefix = (0..<10).map { _ in letters.randomElement() ?? UInt8(ascii: "x") } + [UInt8(ascii: "_")]
        self.clock = clock
    }

    package func next() -> String {
        let number = counter.wrappingAdd(1, ordering: .relaxed).newValue
        // This runs for every request, so build the ID backwards on the stack and create one string.
        var bytes = InlineArray<64, UInt8>(repeating: UInt8(ascii: "0"))
        var start = bytes.count
        Self.write(number, before: &start, in: &bytes)
        start -= 1
        bytes[start] = UInt8(ascii: "_")
        // Skip six of the prefilled zeros, which turns the milliseconds into nanoseconds.
        start -= 6
        Self.write(UInt64(clamping: clock.unixMilliseconds()), before: &start, in: &bytes)
        start -= prefix.count
        for index in prefix.indices { bytes[start + index] = prefix[index] }
        do {
            return String(copying: try UTF8Span(validating: bytes.span.extracting(start..<bytes.count)))
        } catch {
            // Unreachable: the ID is ASCII.
            return String(number)
        }
    }

    /// Writes up to 20 decimal digits backwards from `start`.
    private static func write(_ number: UInt64, before start: inout Int, in bytes: inout InlineArray<64, UInt8>) {
        var rest = number
        repeat {
            start -= 1
            bytes[start] = UInt8(ascii: "0") + UInt8(truncatingIfNeeded: rest % 10)
            rest /= 10
        } while rest > 0
    }
}
