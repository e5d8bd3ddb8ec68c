package import DNSWire
package import RegistryStore

/// The facts about a query and the server that stay the same throughout a `Lookup`.
package struct LookupInputs {
    /// The client's address. Cached responses may depend on it only through `Lookup.locality`.
    package let client: IPAddress
    let deadlines: LeaseDeadlines
    /// The current time in monotonic milliseconds.
    package let now: Int64
    /// The current Unix time in seconds, used for the SOA serial.
    package let unixSeconds: Int64
    /// The upstream responses, when a deferred query is retried.
    package let externals: [ExternalQuestion: ExternalAnswer]
    /// The variant of the response to compose.
    var variant = ResponseVariant.plain
    /// Whether the calling thread may compute signatures.
    package var maySign = false
    /// Replaces `client` in access checks, for explanations and dynamic updates.
    package var caller: Caller?
    /// Replaces `Resolver.follow` and its limits while a zone snapshot resolves addresses.
    package var aliasFollower:
        ((_ target: [UInt8], Set<RRType>, _ chain: [[UInt8]], Resolver, inout Lookup) -> Sections)?
    /// Whether the registry is loaded and known to be current.
    var knowsRegistry = true
    /// Whether a source of the default namespace had yet to be loaded when the lookup began.
    var awaitsSource = false
    /// Whether the registry may have lacked replicated entries when the lookup began.
    var lacksEntries = false

    package init(
        client: IPAddress, deadlines: LeaseDeadlines, now: Int64, unixSeconds: Int64,
        externals: [ExternalQuestion: ExternalAnswer] = [:]
    ) {
        self.client = client
        self.deadlines = deadlines
        self.now = now
        self.unixSeconds = unixSeconds
        self.externals = externals
    }
}
