import DNSClient
import Settings
import Testing

struct UpstreamAddressTests {
    @Test(arguments: [
        ("192.0.2.1", "192.0.2.1:53"),
        ("2001:db8::1", "[2001:db8::1]:53"),
        ("tls://192.0.2.1", "tls://192.0.2.1:853"),
        ("TLS://[2001:db8::1]:8853#DNS.test", "tls://[2001:db8::1]:8853#dns.test"),
        ("https://192.0.2.1", "https://192.0.2.1:443/dns-query"),
        ("https://[2001:db8::1]:8443/q?key=1#dns.test", "https://[2001:db8::1]:8443/q?key=1#dns.test"),
        ("https://dns.test/dns-query{?dns}", "https://dns.test:443/dns-query"),
        ("https://localhost:8443/", "https://localhost:8443/"),
    ])
    func descriptionIsCanonicalAndParsesAgain(text: String, canonical: String) throws {
        let address = try UpstreamAddress(parsing: text)
        #expect(address.description == canonical)
        #expect(try UpstreamAddress(parsing: canonical) == address)
    }

    @Test(arguments: [
        ("", "is not an IP address"), ("dns.test", "is not an IP address"), ("192.0.2.1#a", "is not an IP address"),
        ("192.0.2.1:0", "has port 0"), ("tls://dns.test", "is not an IP address"),
        ("tls://192.0.2.1#", "has an invalid server name"), ("tls://192.0.2.1#a b", "has an invalid server name"),
        ("http://192.0.2.1/", "has an unsupported scheme"), ("https://", "has an invalid host"),
        ("https://user@dns.test/", "has an invalid host"), ("https://192.0.2.256/", "has an invalid host"),
        ("https://dns.test:70000/", "has an invalid port"), ("https://dns.test/a b", "has a space"),
    ])
    func invalidAddressIsRejected(text: String, why: String) {
        let error = #expect(throws: UpstreamAddress.ParseError.self) { try UpstreamAddress(parsing: text) }
        #expect(error?.why.hasPrefix(why) == true)
    }
}
