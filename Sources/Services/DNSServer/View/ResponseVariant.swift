/// The part of the response cache key that separates the responses for one name and type.
///
/// All queries get `plain` unless a zone is signed.
enum ResponseVariant: Sendable {
    case plain
    /// The response for queries with the DO bit (RFC 3225).
    case dnssec
}
