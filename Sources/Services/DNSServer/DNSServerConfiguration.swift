package import DNSWire
package import NIOCore

/// The DNS settings of `regdns serve`.
package struct DNSServerConfiguration: Sendable {
    /// The addresses to listen on for UDP and TCP. Port 0 picks one free port for both.
    package var listen: [SocketAddress]
    /// Inherited sockets for addresses in `listen`, used instead of binding new ones.
    package var open: [OpenSocket] = []
    /// The interfaces on which UDP queries are served through AF_XDP, bypassing the kernel's network stack.
    package var xdp: [String] = []
    /// The number of UDP worker threads per address.
    package var threads: Int
    package var view: ViewConfiguration
    /// The client networks whose queries for external names are forwarded. Other clients get REFUSED.
    package var allowRecursion: [IPNetwork]
    package var udpSizes = UDPSizes()
    package var tcp = TCPLimits()
    var viewLimits = ViewLimits()
    var protection = ProtectionConfiguration()
    /// The default name server identifier (NSID).
    var nodeName = ""
    /// The taps that receive queries for the query log and dnstap.
    package var taps: [QueryRecorderFactory] = []
    /// Nil if lookups are not counted.
    package var lookupFilters: LookupFilterFactory?
    /// The handlers for messages that the engine does not serve. The first one that accepts a message serves it.
    package var handlers: [any MessageHandler] = []
    /// The TXT value of `version.bind`.
    package var version: String

    package init(
        listen: [SocketAddress], threads: Int, view: ViewConfiguration, allowRecursion: [IPNetwork], version: String
    ) {
        self.listen = listen
        self.threads = threads
        self.view = view
        self.allowRecursion = allowRecursion
        self.version = version
    }
}

/// A socket that another process opened and holds on to. Queries queue up in it while this process restarts.
package struct OpenSocket: Sendable {
    package let descriptor: Int32
    package let address: SocketAddress
    /// True for a TCP listener, false for a UDP socket.
    package let isStream: Bool

    package init(descriptor: Int32, address: SocketAddress, isStream: Bool) {
        self.descriptor = descriptor
        self.address = address
        self.isStream = isStream
    }
}

/// The size limits for UDP responses. The client's advertised size applies (RFC 6891 section 6.2.5), up to a maximum
/// that depends on its network.
package struct UDPSizes: Sendable {
    /// A size that avoids fragmentation on any path (DNS flag day 2020).
    package static let unfragmented = Int(ErrorResponse.advertisedPayloadSize)
    /// The largest UDP payload over IPv4, in bytes.
    package static let maxPayload = 65_507
    /// The size limit for ANY responses regardless of the client's advertised size, to prevent amplification.
    package static let maxAnyResponse = 512

    /// The limit in bytes for clients outside `nearNetworks`.
    package var remote: Int
    /// The limit in bytes for clients in `nearNetworks`, where fragmented packets are delivered reliably.
    package var near: Int
    package var nearNetworks: [IPNetwork]

    /// Both limits are clamped between 512 bytes and the largest UDP payload.
    package init(
        remote: Int = Self.unfragmented, near: Int = Self.unfragmented, nearNetworks: [IPNetwork] = []
    ) {
        self.remote = min(max(remote, 512), Self.maxPayload)
        self.near = min(max(near, 512), Self.maxPayload)
        self.nearNetworks = nearNetworks
    }

    /// The larger of the two limits.
    var longest: Int { max(remote, near) }

    /// Returns the maximum size in bytes of the response to a query, before its cookie is added.
    @inline(__always)
    func limit(_ parsed: ParsedQuery, client: @autoclosure () -> IPAddress) -> Int {
        guard parsed.hasEDNS else { return 512 }
        var size = max(parsed.udpPayloadSize, 512)
        if size > min(remote, near) { size = min(size, isNear(client()) ? near : remote) }
        return size &- parsed.cookieOptionSize
    }

    private func isNear(_ client: IPAddress) -> Bool { nearNetworks.contains { $0.contains(client) } }
}

/// A startup error of the DNS server, with the flag and value that caused it.
package struct DNSServerError: Error, CustomStringConvertible, Sendable {
    /// The flag to look at, such as `--dns`.
    package let flag: String
    package let value: String
    package let reason: String

    package var description: String { "\(flag) \(value): \(reason)" }
}
