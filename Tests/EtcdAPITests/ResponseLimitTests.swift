import DNSWire
import HTTPServer
import RegistryStore
import Testing

@testable import EtcdAPI

@Suite("v2: the response size limit")
struct ResponseLimitTests {
    /// A handler with a limit of 10,000 bytes and 20 keys below `/big/d`.
    private func handler(value: [UInt8]) throws -> EtcdHTTPHandler {
        let layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        let registry = Registry(layout: layout, node: "test", origin: 7)
        let keyspace = Keyspace(registry: registry, shared: SharedLimits(registry.limits, responseBytes: 10_000))
        for number in 0..<20 {
            _ = try keyspace.write(.set(Array("/big/d/\(number)".utf8), KeyspaceWrite(value: value)))
        }
        return EtcdHTTPHandler(keyspace: keyspace)
    }

    @Test(
        "A listing that can never be sent is rejected with advice",
        arguments: [Array(repeating: 97, count: 1_000), Array(repeating: 1, count: 200)] as [[UInt8]])
    func rejected(value: [UInt8]) async throws {
        let handler = try handler(value: value)
        for target in ["/v2/keys/big?recursive=true", "/v2/keys/big/d"] {
            let answer = await handler.respond(to: HTTPCall(method: .get, target: target))
            let text = String(decoding: answer.bytes, as: UTF8.self)
            #expect(answer.status.code == 413 && answer.headers[.retryAfter] == nil)
            #expect(text.contains("more than 10000 bytes; request less"), "\(text)")
        }
        #expect(handler.counters.responsesOverLimit == 2)
        for target in ["/v2/keys/big", "/v2/keys/big/d/1"] {
            #expect(await handler.respond(to: HTTPCall(method: .get, target: target)).status.code == 200)
        }
    }

    @Test("The size is checked before the nodes are collected")
    func checkedFirst() throws {
        let keyspace = try handler(value: Array(repeating: 97, count: 1_000)).keyspace
        #expect(throws: V2Error.self) { try keyspace.read([], recursive: true) }
    }

    @Test("A few large values are listed off the event loop")
    func largeValues() throws {
        #expect(try handler(value: Array(repeating: 97, count: 60_000)).keyspace.hasManyKeys(below: []))
        #expect(try !handler(value: [97]).keyspace.hasManyKeys(below: []))
    }
}
