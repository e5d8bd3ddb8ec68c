import DNSWire
import Testing

@testable import HTTPServer

struct TrustedProxiesTests {
    private func call(from peer: String, trusting networks: [String], _ name: String, _ value: String) -> HTTPCall {
        HTTPCall(
            method: .get, target: "/", headers: [HeaderName(name): value],
            origin: .init(peer: peer, proxies: TrustedProxies(networks.compactMap(IPNetwork.parse))))
    }

    @Test(
        "The client is the last address that is not a trusted proxy",
        arguments: [
            ("X-Forwarded-For", "192.0.2.1", "192.0.2.1"), ("X-Forwarded-For", "10.0.0.9, 192.0.2.1:80", "192.0.2.1"),
            ("X-Forwarded-For", "192.0.2.1, 10.0.0.2", "192.0.2.1"), ("X-Forwarded-For", "10.0.0.3", "10.0.0.3"),
            ("X-Forwarded-For", "::ffff:192.0.2.1", "192.0.2.1"),
            ("Forwarded", "for=10.0.0.9, proto=https; For=\"[2001:db8::1]:443\"", "2001:db8::1"),
            ("X-Forwarded-For", "127.0.0.1", "10.0.0.1"), ("X-Forwarded-For", "::1, 10.0.0.2", "10.0.0.2"),
            ("Via", "1.1 proxy", "10.0.0.1"),
        ])
    func client(name: String, value: String, expected: String) {
        #expect(call(from: "10.0.0.1", trusting: ["10.0.0.0/8"], name, value).client == expected)
        #expect(call(from: "203.0.113.1", trusting: ["10.0.0.0/8"], name, value).client == "203.0.113.1")
    }

    @Test(
        "A hidden client is logged as the proxy, but has no address for access rules",
        arguments: [
            ("X-Forwarded-For", "192.0.2.1,"), ("X-Forwarded-For", "10.0.0.0/8"), ("X-Forwarded-For", "unknown"),
            ("Forwarded", "for=_hidden"), ("Forwarded", "proto=https"),
        ])
    func hiddenClient(name: String, value: String) {
        let call = call(from: "10.0.0.1", trusting: ["10.0.0.0/8"], name, value)
        #expect(call.client == "10.0.0.1")
        #expect(call.forwardedClient == .unspecified)
    }

    @Test("Without a list, only loopback is trusted", arguments: [[], ["10.0.0.0/8", "::1"]])
    func scheme(networks: [String]) {
        func believes(_ peer: String) -> Bool {
            call(from: peer, trusting: networks, "X-Forwarded-Proto", "https").isSecure
        }
        #expect(believes("10.0.0.1") == !networks.isEmpty && believes("::ffff:10.0.0.1") == !networks.isEmpty)
        #expect(believes("127.0.0.1") == networks.isEmpty && believes("::1") && !believes("192.0.2.1"))
    }

    @Test("A forwarded request is not local", arguments: ["x-forwarded-for", "x-real-ip", "x-forwarded-host", "via"])
    func local(header: String) {
        #expect(!PeerText.isLocalRequest("127.0.0.1") { $0 == header ? "127.0.0.1" : nil })
        #expect(PeerText.isLocalRequest("127.0.0.1") { _ in nil })
    }
}
