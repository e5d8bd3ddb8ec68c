import Synchronization

/// The `Authorization` header that was last accepted on a connection. Clients repeat it in every request, and comparing
/// it costs much less than parsing and looking up the token.
package final class AcceptedAuthorization: Sendable {
    private struct Accepted {
        let header: [UInt8]
        let subject: any AnyObject & Sendable
        let isStillValid: @Sendable () -> Bool
    }

    private let last = Mutex<Accepted?>(nil)

    /// Remembers that the request's `Authorization` header identifies `subject` for as long as `isStillValid` is true.
    package func remember(
        _ headers: HTTPFields, as subject: any AnyObject & Sendable, while isStillValid: @escaping @Sendable () -> Bool
    ) {
        guard let header = headers[.authorization] else { return }
        last.withLock { $0 = Accepted(header: Array(header.utf8), subject: subject, isStillValid: isStillValid) }
    }

    /// Returns the remembered subject if the request repeats the header and it is still valid.
    package func subject(of headers: HTTPFields) -> (any AnyObject & Sendable)? {
        guard let last = last.withLock({ $0 }) else { return nil }
        let isRepeated = headers.withValue(of: .authorization) { Self.isEqual($0, last.header.span) }
        return isRepeated == true && last.isStillValid() ? last.subject : nil
    }

    /// Compares in constant time, because a proxy sends the requests of different clients over one connection.
    private static func isEqual(_ a: Span<UInt8>, _ b: Span<UInt8>) -> Bool {
        guard a.count == b.count else { return false }
        var difference: UInt8 = 0
        // SAFETY: both spans have `a.count` bytes. Without bounds checks, the compiler vectorizes this loop.
        for index in 0..<a.count { difference |= unsafe a[unchecked: index] ^ b[unchecked: index] }
        return difference == 0
    }
}
