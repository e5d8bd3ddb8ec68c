import Settings
import Testing

@testable import EtcdAPI
@testable import regdns

@Suite("Advertised etcd client URLs")
struct ClientURLTests {
    @Test(arguments: [
        ("http://10.0.0.1:2379", "http://10.0.0.1:2379"), ("10.0.0.1:2379", "http://10.0.0.1:2379"),
        ("HTTPS://etcd.example:443/", "https://etcd.example:443"), ("[fd00::1]:2379", "http://[fd00::1]:2379"),
        ("http://[::1]:1", "http://[::1]:1"),
    ])
    func urls(text: String, url: String) throws {
        let settings = try ServeSettings(
            SettingValues(.server, flags: ["etcd-advertise": [text, "http://b:1"]], environment: [:]), hostName: "host")
        #expect(settings.etcd.advertisedURLs == [url, "http://b:1"])
    }

    @Test(arguments: [
        "", "off", "10.0.0.1", "http://10.0.0.1", "http://0.0.0.0:2379", "[::]:2379", "0.0.0.0:2379", "http://:2379",
        "ftp://a:1", "http://a:0", "http://a:65536", "http://u:p@a:1", "http://a:1/v2", "http://a:1?x", "http://a b:1",
    ])
    func noURLs(text: String) {
        #expect(ValueParser.clientURL.read(text) == nil)
    }
}
