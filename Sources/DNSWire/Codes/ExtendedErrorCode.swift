/// The INFO-CODE of an extended DNS error (RFC 8914 §4).
@frozen
public struct ExtendedErrorCode: RawRepresentable, Hashable, Sendable, BitwiseCopyable {
    /// The number on the wire.
    public let rawValue: UInt16

    /// Creates a code from any number, including unassigned ones.
    @inlinable
    public init(rawValue: UInt16) { self.rawValue = rawValue }
}

extension ExtendedErrorCode {
    /// An error that no other code describes.
    public static let other = ExtendedErrorCode(rawValue: 0)
    /// An expired answer was served from the cache because no upstream server responded (RFC 8767).
    public static let staleAnswer = ExtendedErrorCode(rawValue: 3)
    /// The failure was served from the cache.
    public static let cachedError = ExtendedErrorCode(rawValue: 13)
    /// The server is not ready yet.
    public static let notReady = ExtendedErrorCode(rawValue: 14)
    /// Blocked by the operator.
    public static let blocked = ExtendedErrorCode(rawValue: 15)
    /// The client is not allowed to make this query.
    public static let prohibited = ExtendedErrorCode(rawValue: 18)
    /// An expired NXDOMAIN was served from the cache (RFC 8767).
    public static let staleNXDomain = ExtendedErrorCode(rawValue: 19)
    /// The query has RD clear and the server is not authoritative for the name.
    public static let notAuthoritative = ExtendedErrorCode(rawValue: 20)
    /// Operation or type not supported.
    public static let notSupported = ExtendedErrorCode(rawValue: 21)
    /// No upstream server could be reached.
    public static let noReachableAuthority = ExtendedErrorCode(rawValue: 22)
    /// A network error occurred while contacting an upstream server.
    public static let networkError = ExtendedErrorCode(rawValue: 23)
    /// The zone's data is invalid and cannot be served.
    public static let invalidData = ExtendedErrorCode(rawValue: 24)
    /// The type is not allowed in a query (RFC 9824 §3.5).
    public static let invalidQueryType = ExtendedErrorCode(rawValue: 30)
}
