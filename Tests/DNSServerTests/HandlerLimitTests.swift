import DNSWire
import RegistryStore
import Testing

@testable import DNSServer

struct HandlerLimitTests {
    private struct SilentHandler: MessageHandler {
        func accepts(_ query: ParsedQuery) -> Bool { true }
        func respond(to request: HandlerRequest, on responses: inout ResponseStream) {}
    }

    @Test("A flood of UDP messages for a handler leaves room for other deferred queries")
    func flood() async throws {
        let harness = try ViewHarness()
        let deferred = DeferredAnswers(
            view: harness.view, engine: try harness.anotherReader().engine, slowQueries: try harness.slowQueries(),
            forwarder: forwarder(to: []), stubs: nil, allowed: [], clock: .system, udpSizes: UDPSizes())
        let bytes = try ClientQuery("skydns.local", .axfr).bytes
        func submit(over transport: AnswerEngine.Transport) {
            deferred.submit(
                DeferredQuery(
                    bytes: bytes, deferral: .handler(SilentHandler()), transport: transport,
                    path: .tcp(MessageEndpoints()) { _ in }))
        }
        for _ in 0...DeferredAnswers.maxInFlight / 4 { submit(over: .udp) }
        #expect(deferred.counts.refused == 1)
        submit(over: .tcp)
        #expect(deferred.counts.refused == 1)
        deferred.stop()
        await deferred.run()
        #expect(deferred.counts.inFlight == 0)
    }
}
