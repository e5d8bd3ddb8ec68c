import Discovery
import Foundation
import Glibc
import HTTPClient
import NIOHTTP1
import RegdnsTestKit
import RegistryStore
import Testing

@testable import CommandSupport
@testable import SSDPSource
@testable import regdns

/// Tests the list of device URNs. The interface does not exist, so the tests send nothing on a network.
@Suite("SSDP URN list", .timeLimit(.minutes(2)))
struct SSDPListTests {
    private static let path = "/api/v1/sources/ssdp/urns"

    private static func list(_ tags: String) -> String { #"{"ssdp":{"tags":{\#(tags)}}}"# }

    private func sendRequest(
        _ server: RunningServer, _ method: HTTPMethod, _ path: String = path, _ body: String = ""
    ) async throws -> (status: Int, text: String) {
        let client = ServerClient(server: try ServerURL(server.http), token: nil)
        let body = body.isEmpty ? nil : Array(body.utf8)
        let reply = try await client.send(method, path, json: body)
        return (reply.status, String(decoding: reply.body, as: UTF8.self))
    }

    @Test("The file may have a byte order mark or be UTF-16", arguments: [false, true])
    func encodings(isUTF16: Bool) throws {
        let folder = try TemporaryFolder()
        let text = Self.list(#""Box":["urn:a"]"#) + "\r\n"
        let file = try folder.write("registry.json", "\u{feff}" + text)
        if isUTF16 { try text.write(toFile: file, atomically: false, encoding: .utf16) }
        #expect(try SSDPURNList(file: file, registry: nil).current().names.tags == ["urn:a": "Box"])
    }

    @Test("RackHD's default list is built in")
    func rackHD() throws {
        let list = try SSDPURNList(file: "rackhd", registry: nil).current()
        #expect(list.problem == nil && list.names.tags.count == 8)
        for (urn, service) in [
            ("urn:schemas-upnp-org:service:api:2.0", "RackHD-service:api:2.0"),
            ("urn:schemas-upnp-org:service:lldp:0.1", "Inservice-service:lldp:0.1"),
            ("urn:skunkworxs:inservice:agent:0", "Inservice-agent-inservice:agent:0"),
            ("urn:dmtf-org:service:redfish-rest:1.0", "RackHD-service:redfish-rest:1.0"),
        ] {
            #expect(list.names.service(of: urn) == service)
        }
    }

    @Test("The file's list applies until the API overrides it, and the override persists with --data-dir")
    func life() async throws {
        let folder = try TemporaryFolder()
        let file = try folder.write("registry.json", Self.list(#""A":["u"]"#))
        let flags = [
            "--catalog-ssdp", "none0", "--catalog-ssdp-urns", file, "--data-dir", folder.path + "/data", "--node", "n1",
        ]
        let first = try await RunningServer(flags)
        #expect(try await sendRequest(first, .GET) == (200, Self.list(#""A":["u"]"#)))
        #expect(try await sendRequest(first, .POST, Self.path, Self.list(#""B":["v"]"#)).status == 200)
        #expect(try await sendRequest(first, .GET).text == Self.list(#""A":["u"],"B":["v"]"#))
        let conflict = try await sendRequest(first, .POST, Self.path, Self.list(#""B":["u"]"#))
        #expect(conflict.status == 400 && conflict.text.contains("lists u under two tags, A and B"), "\(conflict.text)")
        #expect(try await sendRequest(first, .PUT, Self.path, "{").status == 400)
        #expect(try await sendRequest(first, .DELETE, Self.path + "/u").text == Self.list(#""B":["v"]"#))
        #expect(try await sendRequest(first, .DELETE, Self.path + "/u").status == 404)
        first.process.signal(SIGTERM)
        _ = try await first.process.end()

        let second = try await RunningServer(flags)
        #expect(try await sendRequest(second, .GET).text == Self.list(#""B":["v"]"#))
        #expect(
            try await sendRequest(second, .PUT, Self.path, Self.list(#""C":["w"]"#)).text == Self.list(#""C":["w"]"#))
        #expect(try await sendRequest(second, .DELETE) == (200, Self.list(#""A":["u"]"#)))
        _ = try folder.write("registry.json", Self.list(#""D":["x"]"#))
        #expect(try await sendRequest(second, .GET).text == Self.list(#""D":["x"]"#))
        let sources = try await sendRequest(second, .GET, "/api/v1/sources").text
        #expect(sources.contains("interface none0 does not exist"), "\(sources)")
    }

    @Test("An invalid list file prevents startup")
    func broken() async throws {
        let folder = try TemporaryFolder()
        let file = try folder.write("registry.json", "{}")
        let result = try await RegdnsProcess.run([
            "serve", "--dns", "127.0.0.1:0", "--http", "127.0.0.1:0", "--etcd", "off", "--catalog-ssdp", "none0",
            "--catalog-ssdp-urns", file, "--forward", "off",
        ])
        #expect(result.status == 2)
        #expect(result.errors.contains("regdns: --catalog-ssdp-urns \(file): is missing \"ssdp\""), "\(result.errors)")
    }
}
