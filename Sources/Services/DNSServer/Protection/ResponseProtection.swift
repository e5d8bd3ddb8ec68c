import DNSWire
import Logging
import RegistryStore
package import ServerRuntime
package import Settings
import Synchronization

/// The last step before a response is sent: it adds the EDNS options (cookie, NSID, keepalive, padding) and applies the
/// rate limits.
///
/// `AnswerEngine.answer`, `answerPrepared` and `EngineBox.answer(_:transport:client:)` finish their responses
/// themselves, each engine with its own `ResponseFinisher`. Every response to a deferred query must pass through
/// `finish` exactly once.
package final class ResponseProtection: Sendable {
    /// The facts about the server that do not change while it runs.
    struct Server: Sendable {
        var nodeName = ""
        var udpSizes = UDPSizes()
        /// How long an idle TCP or TLS connection stays open.
        var idleTimeout = Duration.seconds(10)
    }

    private struct State {
        var configuration: ProtectionConfiguration
        var clusterSecrets: [CookieSecret] = []
    }

    let limits: ResponseLimits
    private let server: Server
    private let clock: RegistryClock
    private let randomSecret = CookieSecret.random()
    private let state: Mutex<State>
    private let changes = Atomic<UInt64>(0)
    /// The finisher for deferred responses, made on first use.
    private let sharedFinisher = Mutex<ResponseFinisher?>(nil)

    init(
        _ configuration: ProtectionConfiguration = ProtectionConfiguration(), server: Server = Server(),
        clock: RegistryClock = .system, logger: Logger? = nil
    ) {
        limits = ResponseLimits(logger: logger)
        self.server = server
        self.clock = clock
        state = Mutex(State(configuration: configuration))
    }

    /// Increases whenever the settings or the secrets change.
    @inline(__always) var version: UInt64 { changes.load(ordering: .acquiring) }

    func use(_ configuration: ProtectionConfiguration) {
        state.withLock { $0.configuration = configuration }
        changes.add(1, ordering: .releasing)
    }

    /// Sets the cookie secrets that the cluster shares, the primary one first. `--cookie-secret` overrides them.
    package func use(clusterSecrets: [CookieSecret]) {
        state.withLock { state in
            guard state.clusterSecrets != clusterSecrets else { return }
            state.clusterSecrets = clusterSecrets
            changes.add(1, ordering: .releasing)
        }
    }

    /// Returns a finisher with the current settings.
    func makeFinisher() -> ResponseFinisher {
        // Read the version first, so that a concurrent change makes the finisher outdated.
        let version = version
        let state = state.withLock { $0 }
        let configured = state.configuration.cookieSecrets
        let secrets = configured.isEmpty ? state.clusterSecrets : configured
        return ResponseFinisher(
            state.configuration, server: server,
            cookies: ServerCookies(primary: secrets.first ?? randomSecret, others: Array(secrets.dropFirst())),
            limits: limits, version: version)
    }

    /// Returns the bytes to send for the response to a deferred query, or an empty array if nothing is to be sent.
    ///
    /// - Parameter reserved: The number of bytes to leave free for a signature.
    func finish(
        _ response: [UInt8], for query: [UInt8], transport: AnswerEngine.Transport, client: IPAddress,
        reserving reserved: Int = 0
    ) -> [UInt8] {
        guard !response.isEmpty else { return response }
        let parsed = QueryParser.parse(query.span.octets, length: query.count)
        return sharedFinisher.withLock { shared in
            var finisher = shared.take() ?? makeFinisher()
            if finisher.version != version { finisher = makeFinisher() }
            let isNeeded =
                parsed.mayGetResponseOptions
                || finisher.mayLimit(responseLength: response.count, queryLength: query.count, transport: transport)
            let finished =
                isNeeded ? finish(response, for: parsed, query, transport, client, reserved, with: finisher) : response
            shared = consume finisher
            return finished
        }
    }

    private func finish(
        _ response: [UInt8], for parsed: ParsedQuery, _ query: [UInt8], _ transport: AnswerEngine.Transport,
        _ client: IPAddress, _ reserved: Int, with finisher: borrowing ResponseFinisher
    ) -> [UInt8] {
        let request = ResponseFinisher.Request(
            parsed: parsed, length: query.count, transport: transport, client: client,
            now: clock.monotonicMilliseconds(), unixSeconds: clock.unixMilliseconds() / 1000)
        let room = parsed.mayGetResponseOptions ? finisher.maxOptionsSize : 0
        var buffer = response + repeatElement(0, count: room)
        var span = buffer.mutableSpan
        var bytes = span.octets
        let maxLength = transport.isStream ? WireFormat.maxTCPSize : server.udpSizes.maxLength(parsed, client: client)
        let scoped: Int = finisher.answerClientSubnet(
            &bytes, length: response.count, for: parsed, from: client, query: query.span.octets,
            maxLength: maxLength - reserved)
        let length = finisher.finish(
            &bytes, length: scoped, for: request, query: query.span.octets,
            maxLength: maxLength - reserved)
        buffer.removeLast(buffer.count - length)
        return buffer
    }
}

extension ResponseProtection: ServerPart {
    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        guard ProtectionSettings.all.count(where: { change.concerns($0) }) > 0 else { return nil }
        let configuration = ProtectionConfiguration(change.values)
        return { self.use(configuration) }
    }
}
