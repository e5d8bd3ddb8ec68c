import DNSWire
import EtcdAPI
import HTTPServer
import RegdnsTestKit
import RegistryStore

/// The etcd HTTP handler over its own store, without a listener.
struct EtcdFixture {
    let clock = VirtualClock()
    let registry: Registry
    let keyspace: Keyspace
    let handler: EtcdHTTPHandler

    struct Answer {
        let status: Int
        /// The headers, by lowercase name.
        let fields: [String: String]
        let body: [UInt8]

        var text: String { String(decoding: body, as: UTF8.self) }
    }

    init(
        rememberedDirectories: Int = 65_536, watches: Int = 64, etcdAddresses: [EtcdAddress] = [],
        isServing: @escaping @Sendable () -> Bool = { true }
    ) throws {
        let layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        registry = Registry(layout: layout, node: "test", origin: 7, clock: clock.registryClock)
        // Start the revisions at 1 to keep the numbers small.
        keyspace = Keyspace(
            registry: registry, numbers: RevisionNumbers(startUnixMilliseconds: 1),
            rememberedDirectories: rememberedDirectories, watches: watches, clock: clock.registryClock)
        let addresses = etcdAddresses
        handler = EtcdHTTPHandler(keyspace: keyspace, etcdAddresses: { addresses }, isServing: isServing)
    }

    @discardableResult
    func send(
        _ method: String, _ target: String, body: [UInt8] = [], fields: [String: String] = [:]
    ) async throws -> Answer {
        let reply = try await reply(method, target, body: body, fields: fields)
        var bytes: [UInt8] = []
        switch reply.body {
        case .bytes(let whole): bytes = whole
        case .events(let events): while let line = await events.next() { bytes += line }
        }
        return Answer(status: reply.status.code, fields: Self.fields(of: reply), body: bytes)
    }

    /// Returns the handler's response without waiting for its events.
    func reply(
        _ method: String, _ target: String, body: [UInt8] = [], fields: [String: String] = [:],
        arrival: EtcdAddress? = nil
    ) async throws -> EtcdReply {
        var headers = HTTPFields()
        for (name, value) in fields { headers.append(HeaderName(name), value) }
        let origin = HTTPCall.Origin(arrival: arrival.map { ListenAddress(host: $0.host, port: $0.port) })
        return await handler.reply(
            to: HTTPCall(method: RequestMethod(method), target: target, headers: headers, body: body, origin: origin))
    }

    static func fields(of reply: EtcdReply) -> [String: String] {
        var fields: [String: String] = [:]
        for field in reply.headers.all { fields[field.name.lowercased()] = field.value }
        return fields
    }

    /// Starts a v2 watch on a key.
    func watch(_ key: String, _ query: String = "") async throws -> EtcdEventStream {
        let reply = try await reply("GET", "/v2/keys\(key)?wait=true\(query)")
        guard case .events(let events) = reply.body else { throw Missing() }
        return events
    }

    @discardableResult
    func get(_ key: String) async throws -> Answer { try await send("GET", "/v2/keys" + key) }

    @discardableResult
    func put(_ key: String, _ form: String) async throws -> Answer {
        try await send("PUT", "/v2/keys" + key, body: Array(form.utf8), fields: formFields)
    }

    @discardableResult
    func delete(_ key: String) async throws -> Answer { try await send("DELETE", "/v2/keys" + key) }

    /// Advances the clock and expires leases and directories.
    func wait(milliseconds: Int64) {
        clock.advance(milliseconds: milliseconds)
        _ = registry.expireDue()
        keyspace.expireDirectories()
    }
}

extension EtcdHTTPHandler {
    /// Handles a request as the etcd port's listener would, including authentication.
    func respond(to call: HTTPCall) async -> HTTPResponse {
        switch plan(call) {
        case .respond(let answer): answer
        case .read(let answer):
            switch answer(call) {
            case .now(let answer): answer
            case .later(let wait), .longPoll(let wait), .cancelOnDisconnect(let wait): await wait()
            }
        }
    }
}

let formFields = ["Content-Type": "application/x-www-form-urlencoded"]

struct Missing: Error {}

/// Unwraps a value that the test needs, or throws.
func required<Value>(_ value: Value?) throws -> Value {
    guard let value else { throw Missing() }
    return value
}

extension SeededRandom {
    /// Returns up to `count` random bytes from `alphabet`.
    mutating func bytes(upTo count: Int, of alphabet: [UInt8]) -> [UInt8] {
        (0..<below(count + 1)).map { _ in alphabet[below(alphabet.count)] }
    }
}
