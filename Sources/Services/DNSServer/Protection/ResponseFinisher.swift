import DNSWire

/// Adds EDNS options to a response and applies the rate limits, with one version of the settings.
///
/// It is not copyable, so that using it never causes reference counting.
struct ResponseFinisher: ~Copyable, Sendable {
    /// The query that a response belongs to.
    struct Request {
        let parsed: ParsedQuery
        /// The size of the query in bytes.
        let length: Int
        let transport: AnswerEngine.Transport
        let client: IPAddress
        /// The time in monotonic milliseconds.
        let now: Int64
        let unixSeconds: Int64
    }

    /// A response is *large* if it is more than this many times the size of its query.
    static var maxAmplification: Int { 4 }
    /// Padded responses are a multiple of this size (RFC 8467 §4.1).
    static var paddingBlockSize: Int { 468 }

    /// The `ResponseProtection.version` of the settings.
    let version: UInt64
    /// No limit applies to a UDP response of at most this many times the size of its query.
    private let unlimitedAmplification: Int
    private let configuration: ProtectionConfiguration
    private let privateNetworks = IPNetwork.privateUse
    private let cookies: ServerCookies
    private let limits: ResponseLimits
    /// The content of the NSID option. Empty if there is none.
    private let identifier: [UInt8]
    private let isIdentifierPublic: Bool
    /// The idle timeout in units of 100 ms (RFC 7828 §3.1).
    private let keepalive: UInt16

    init(
        _ configuration: ProtectionConfiguration, server: ResponseProtection.Server, cookies: ServerCookies,
        limits: ResponseLimits, version: UInt64
    ) {
        self.version = version
        self.configuration = configuration
        self.cookies = cookies
        self.limits = limits
        let largeFactor = configuration.amplificationLimit > 0 ? Self.maxAmplification : WireFormat.maxTCPSize
        unlimitedAmplification = configuration.rateLimit > 0 ? 0 : largeFactor
        (identifier, isIdentifierPublic) =
            switch configuration.identifier {
            case .nodeName: (Array(server.nodeName.utf8), false)
            case .text(let text): (Array(text.utf8), true)
            case .off: ([], false)
            }
        keepalive = UInt16(clamping: Int(server.idleTimeout / .milliseconds(100)))
    }

    /// The most bytes that `finish` adds to a response.
    var maxOptionsSize: Int {
        ServerCookies.optionSize + 4 * WireFormat.optionHeaderSize + identifier.count + 2 + Self.paddingBlockSize
            + ClientSubnet.maxDataLength
    }

    /// Returns the offset of a query's client subnet, if it has one that counts.
    @inline(__always)
    func trustedSubnetOffset(in parsed: ParsedQuery, from client: IPAddress) -> Int? {
        guard let offset = parsed.clientSubnetOffset else { return nil }
        return configuration.trustedResolvers.contains { $0.contains(client) } ? offset : nil
    }

    /// Whether a limit may apply to a response. If not, and the query wants no options, `finish` can be skipped.
    @inline(__always)
    func mayLimit(responseLength: Int, queryLength: Int, transport: AnswerEngine.Transport) -> Bool {
        !transport.isStream && responseLength > queryLength &* unlimitedAmplification
    }

    /// Finishes the response in the first `length` bytes of `response`.
    ///
    /// - Parameter maxLength: The size in bytes of the largest response that the client accepts.
    /// - Returns: The new length, or 0 if the response must be dropped.
    @inline(__always)
    func finish(
        _ response: inout MutableRawSpan, length: Int, for request: Request, query: RawSpan,
        maxLength: @autoclosure () -> Int
    ) -> Int {
        let parsed = request.parsed
        guard length >= parsed.questionEnd else { return length }
        var cookie: ServerCookies.Cookie?
        if parsed.cookieLength > 0 {
            cookie = cookies.cookie(for: parsed, in: query, client: request.client, unixSeconds: request.unixSeconds)
            if cookie?.status == .invalid { limits.countInvalidCookie() }
        }
        let isVerified = request.transport.isStream || cookie?.status == .valid
        let action = isVerified ? .send : limit(request, responseLength: length &+ addedSize(for: request))
        if action == .drop { return 0 }
        if action == .send, !parsed.wantsResponseOptions { return length }

        var editor = ResponseEditor(
            response.bytes, length: length, for: parsed, maxLength: min(maxLength(), response.byteCount))
        // Responses normally leave room for the cookie (`UDPSizes.limit`).
        let lacksRoom = cookie != nil && editor.room < ServerCookies.optionSize && !request.transport.isStream
        if action == .truncate || lacksRoom { editor.truncate(&response) }
        if let cookie {
            editor.append(cookie, to: &response)
            // Other queries are answered despite an invalid cookie, which RFC 7873 §5.2.4 allows.
            if parsed.isCookieOnly, cookie.status == .invalid { editor.set(.badCookie, in: &response) }
        }
        // A truncated response must stay about as small as its query.
        if action == .send { appendOptionalOptions(for: request, to: &response, with: &editor) }
        return editor.length
    }

    /// Rejects a malformed option, and returns a valid one with the scope 0. The engine has already added it to a
    /// response that depends on it. Call this before `finish`. Returns the new length.
    func answerClientSubnet(
        _ response: inout MutableRawSpan, length: Int, for parsed: ParsedQuery, from client: IPAddress, query: RawSpan,
        maxLength: Int
    ) -> Int {
        guard parsed.disposition.isAnswered, length >= parsed.questionEnd,
            let offset = trustedSubnetOffset(in: parsed, from: client)
        else {
            return length
        }
        // The cookie has precedence, because a missing option also means the scope 0.
        let limit: Int = min(maxLength, response.byteCount) - parsed.cookieOptionSize
        var editor = ResponseEditor(response.bytes, length: length, for: parsed, maxLength: limit)
        if let subnet = ClientSubnet(in: query, at: offset) {
            if !editor.hasOption(.clientSubnet, in: response.bytes) { editor.append(subnet, scope: 0, to: &response) }
        } else {
            editor.reject(&response)
        }
        return editor.length
    }

    /// Appends the options that are omitted if they do not fit. Padding must be the last one.
    private func appendOptionalOptions(
        for request: Request, to response: inout MutableRawSpan, with editor: inout ResponseEditor
    ) {
        if includesIdentifier(request) { editor.append(identifier: identifier.span, to: &response) }
        // HTTP manages its own connections (RFC 8484 §10).
        if request.parsed.wantsKeepalive, request.transport == .tcp || request.transport == .tls {
            editor.append(keepalive: keepalive, to: &response)
        }
        if request.parsed.isPadded, request.transport.isEncrypted {
            editor.pad(&response, toMultipleOf: Self.paddingBlockSize)
        }
    }

    /// The size of the options that a UDP response receives.
    private func addedSize(for request: Request) -> Int {
        request.parsed.cookieOptionSize
            &+ (includesIdentifier(request) ? WireFormat.optionHeaderSize &+ identifier.count : 0)
    }

    private func includesIdentifier(_ request: Request) -> Bool {
        request.parsed.wantsNSID && !identifier.isEmpty && (isIdentifierPublic || isPrivate(request.client))
    }

    /// Applies the limits to a UDP response whose client address may be spoofed.
    private func limit(_ request: Request, responseLength: Int) -> ResponseLimits.Action {
        let client = request.client
        let limitsSize =
            configuration.amplificationLimit > 0 && responseLength > request.length &* Self.maxAmplification
            && !isPrivate(client)
        guard configuration.rateLimit > 0 || limitsSize, !configuration.exempt.contains(where: { $0.contains(client) })
        else { return .send }
        if configuration.rateLimit > 0 {
            let action = limits.limitResponse(
                to: client, rate: configuration.rateLimit, slip: configuration.slip, now: request.now)
            guard action == .send, limitsSize else { return action }
        }
        return limits.limitLargeResponse(to: client, rate: configuration.amplificationLimit, now: request.now)
    }

    @inline(__always)
    private func isPrivate(_ client: IPAddress) -> Bool { privateNetworks.contains { $0.contains(client) } }
}
