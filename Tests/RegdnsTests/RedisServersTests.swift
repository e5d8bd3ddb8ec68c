import FeatureAPI
import Foundation
import RESP
import RedisStore
import RegistryService
import Settings
import Testing

@testable import regdns

@Suite("Redis store settings")
struct RedisServersTests {
    private func servers(
        _ address: String, _ flags: [String: [String]] = [:], environment: [String: String] = [:]
    ) throws -> RedisServers {
        var flags = flags
        flags["store"] = ["redis"]
        if !address.isEmpty { flags["store-address"] = [address] }
        let settings = try ServeSettings(
            SettingValues(.server, flags: flags, environment: environment), hostName: "host")
        guard let servers = settings.redisServers else { throw CancellationError() }
        return servers
    }

    @Test(
        "Redis addresses are parsed",
        arguments: [
            ("10.0.0.1", ["10.0.0.1:6379"], nil, 0, nil),
            ("redis://[::1]:7000/3", ["[::1]:7000"], nil, 3, nil),
            ("redis://a,redis://b:1", ["a:6379", "b:1"], nil, 0, nil),
            ("redis://u:p%40ss@h/0", ["h:6379"], nil, 0, "u:p@ss"),
            ("redis://:pw@h", ["h:6379"], nil, 0, ":pw"),
            ("redis+sentinel://a,b:5/mymaster", ["a:26379", "b:5"], "mymaster", 0, nil),
            ("redis+sentinel://a/mymaster/2", ["a:26379"], "mymaster", 2, nil),
        ] as [(String, [String], String?, Int, String?)])
    func addresses(text: String, servers: [String], master: String?, database: Int, login: String?) throws {
        let found = try self.servers(text)
        switch found.topology {
        case .servers(let list): #expect(list.map(\.description) == servers && master == nil)
        case .sentinels(let list, let name): #expect(list.map(\.description) == servers && name == master)
        }
        #expect(found.database == database && found.tls == nil)
        #expect(found.credentials.map { "\($0.user ?? ""):\($0.password)" } == login)
    }

    @Test(
        "Invalid Redis settings are rejected with a reason",
        arguments: [
            ("http://h:2379", [:], "invalid Redis URL"), ("redis://h:99999", [:], "invalid Redis URL"),
            ("redis://h/x", [:], "invalid Redis URL"), ("redis://u@h", [:], "invalid Redis URL"),
            ("redis://a,rediss://b", [:], "must use the same scheme"),
            ("redis+sentinel://a", [:], "missing the master name"), ("", [:], "the address of Redis is missing"),
            ("redis://h", ["store-user": ["u"]], "the user has no password"),
            ("redis://h", ["store-ca": ["/ca.pem"]], "so TLS is off"),
            ("redis://u:p@h", ["store-password-file": ["/dev/null"]], "also contains a password"),
            ("redis://h", ["store-sentinel-password-file": ["/dev/null"]], "does not name a Sentinel"),
            ("redis+sentinel://a/m", ["store-sentinel-user": ["u"]], "has no password"),
        ] as [(String, [String: [String]], String)])
    func refusals(text: String, flags: [String: [String]], why: String) {
        #expect { try servers(text, flags) } throws: { ($0 as? UserError)?.why.contains(why) == true }
    }

    @Test("Sentinels can have their own user and password")
    func sentinelCredentials() throws {
        let file = FileManager.default.temporaryDirectory.appending(path: "sentinel-\(UUID())")
        try Data("watch\n".utf8).write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }
        let flags = ["store-sentinel-user": ["u"], "store-sentinel-password-file": [file.path()]]
        let server = try servers("redis+sentinel://:data@a/m", flags).configuration.server
        #expect(server.sentinelCredentials == .init(user: "u", password: "watch"))
        #expect(server.credentials == .init(password: "data"))
    }

    @Test("Amalgam8's variables configure Redis, and SkyDNS's do not")
    func variables() throws {
        let environment = [
            "A8_STORE": "redis", "A8_STORE_ADDRESS": "10.0.0.1:6379", "A8_STORE_PASSWORD": "pw",
            "ETCD_USERNAME": "root",
        ]
        let settings = try ServeSettings(SettingValues(.server, flags: [:], environment: environment), hostName: "host")
        guard let servers = settings.redisServers else {
            Issue.record("\(settings.plan.store)")
            return
        }
        #expect(servers.topology == .servers([.init(host: "10.0.0.1", port: 6379)]))
        #expect(servers.credentials == .init(password: "pw"))
        #expect(settings.warnings == ["ETCD_USERNAME has no effect: the store is redis"])
    }
}
