import Foundation
import NIOHTTP1
import RegdnsTestKit
import Settings
import Testing

@testable import Discovery
@testable import DockerSource
@testable import Kubernetes

/// Tests the settings that select and authenticate to a Kubernetes cluster.
struct KubernetesSettingsTests {
    private func configuration(
        _ flags: [String: [String]] = [:], _ environment: [String: String] = [:], account: ServiceAccount? = nil
    ) throws -> KubernetesConfiguration? {
        let values = try SettingValues(.sources, flags: flags, environment: environment)
        return try KubernetesConfiguration(
            values, account: account ?? ServiceAccount(directoryPath: "/nowhere") { [:] })
    }

    private func folder(_ files: [String: String]) throws -> String {
        let folder = FileManager.default.temporaryDirectory.appending(path: "kubernetes-\(UUID())").path
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        for (name, text) in files { try text.write(toFile: "\(folder)/\(name)", atomically: true, encoding: .utf8) }
        return folder
    }

    @Test("The source is off without a server", arguments: [[:], ["catalog-kubernetes": ["off"]]])
    func off(_ flags: [String: [String]]) throws { #expect(try configuration(flags) == nil) }

    @Test("The DNS TTL is set per source and cannot be 0")
    func dnsTTL() throws {
        var flags = ["catalog-kubernetes": ["http://127.0.0.1:8001"], "catalog-docker": ["unix:///d"]]
        func ttls() throws -> [UInt32?] {
            let docker = try DockerSourceConfiguration(
                try SettingValues(.sources, flags: flags, environment: [:]), hostName: "h")
            return [try configuration(flags)?.rules.dnsTTL, docker?.containers.dnsTTL]
        }
        #expect(try ttls() == [5, 5])
        flags["catalog-kubernetes-dns-ttl"] = ["30"]
        flags["catalog-docker-dns-ttl"] = ["1m"]
        #expect(try ttls() == [30, 60])
        flags["catalog-kubernetes-dns-ttl"] = ["0"]
        #expect(throws: UserError.self) { try ttls() }
    }

    @Test("Amalgam8's variables select Amalgam8's defaults")
    func amalgam8() throws {
        let environment = ["A8_K8S_URL": "http://10.0.0.1:8080/", "A8_K8S_TOKEN": "secret"]
        let found = try #require(try configuration([:], environment))
        #expect(found.namespaces == ["default"] && found.rules.tags == .version)
        #expect(try found.access.token() == "secret")
        #expect(found.access.warnings.count == 1)
        let flags = ["catalog-kubernetes-tags": ["labels"], "catalog-kubernetes-namespace": ["shop", "a"]]
        let other = try #require(try configuration(flags, environment))
        #expect(other.namespaces == ["a", "shop"] && other.rules.tags == .labels)
        let plain = try #require(try configuration(["catalog-kubernetes": ["http://127.0.0.1:8001"]]))
        #expect(plain.namespaces.isEmpty && plain.rules.tags == .merged)
        #expect(try plain.access.token() == nil && plain.access.warnings.isEmpty)
        #expect(plain.scope != other.scope)
    }

    @Test(
        "A token sent over plain HTTP causes a warning unless the server is on loopback",
        arguments: [("localhost", 0), ("127.0.0.2", 0), ("[::1]", 0), ("localhost.example", 1), ("127.example", 1)])
    func unencryptedToken(host: String, warnings: Int) throws {
        let found = try #require(
            try configuration([:], ["A8_K8S_URL": "http://\(host):8080", "A8_K8S_TOKEN": "secret"]))
        #expect(found.access.warnings.count == warnings)
    }

    @Test("A pod discovers its API server and rereads its token on every use")
    func inCluster() async throws {
        let authority = try await TestCA()
        let certificate = try Data(contentsOf: URL(filePath: authority.certificate))
        let folder = try folder(["token": "one\n"])
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try certificate.write(to: URL(filePath: "\(folder)/ca.crt"))
        let account = ServiceAccount(directoryPath: folder) {
            ["KUBERNETES_SERVICE_HOST": "fd00::1", "KUBERNETES_SERVICE_PORT": "443"]
        }
        let found = try #require(try configuration(["catalog-kubernetes": ["in-cluster"]], account: account))
        #expect(found.access.description == "https://[fd00::1]:443")
        #expect(try found.access.token() == "one")
        try "two".write(toFile: "\(folder)/token", atomically: true, encoding: .utf8)
        #expect(try found.access.token() == "two")
        // Nodes outside the cluster identify it by its CA certificate.
        let text = certificate.base64EncodedString()
        let config = """
            current-context: c
            contexts: [{name: c, context: {cluster: k, user: u}}]
            clusters: [{name: k, cluster: {server: "https://k.example:6443/k8s/", certificate-authority-data: \(text)}}]
            users: [{name: u, user: {tokenFile: token}}]
            """
        try config.write(toFile: "\(folder)/config", atomically: true, encoding: .utf8)
        let outside = try #require(try configuration(["catalog-kubernetes": ["\(folder)/config"]]))
        #expect(outside.scope == found.scope)
        #expect(try outside.access.token() == "two")
        let server = try outside.access.server()
        #expect("\(server.origin)" == "https://k.example:6443" && server.prefix == "/k8s")
    }

    @Test("A token file replaces an exec login, and impersonation is sent with each request")
    func kubeconfigCredentials() throws {
        let config = """
            current-context: c
            contexts: [{name: c, context: {cluster: k, user: u}}]
            clusters: [{name: k, cluster: {server: "http://127.0.0.1:1"}}]
            users:
            - name: u
              user: {exec: {command: login}, as: dns, as-uid: "7", as-groups: [a, b], as-user-extra: {x.io/y: [z]}}
            """
        let folder = try folder(["token": "secret\r\n"])
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try config.write(toFile: "\(folder)/config", atomically: true, encoding: .utf16)
        var flags = ["catalog-kubernetes": ["\(folder)/config"]]
        #expect(throws: UserError.self) { try configuration(flags) }
        flags["catalog-kubernetes-token-file"] = ["\(folder)/token"]
        let headers = try #require(try configuration(flags)).access.credentials()
        #expect(
            headers.map { "\($0.name): \($0.value)" } == [
                "Authorization: Bearer secret", "Impersonate-User: dns", "Impersonate-Uid: 7", "Impersonate-Group: a",
                "Impersonate-Group: b", "Impersonate-Extra-x.io%2Fy: z",
            ])
    }

    @Test(
        "Invalid settings prevent startup with a reason",
        arguments: [
            (["catalog-kubernetes": "in-cluster"], "not running in a Kubernetes pod"),
            (["catalog-kubernetes": "/nowhere/config"], "does not exist"),
            (["catalog-kubernetes": "ftp://k"], "is not a valid server URL"),
            (["catalog-kubernetes": "https://k", "catalog-kubernetes-ca": "/nowhere/ca"], "does not exist"),
            (["catalog-kubernetes": "https://k", "catalog-kubernetes-token-file": "/nowhere/t"], "does not exist"),
            (
                ["catalog-kubernetes": "https://k", "catalog-kubernetes-namespace": "../x"],
                "is not a valid Kubernetes namespace"
            ),
            (
                ["catalog-kubernetes": "/c", "catalog-kubernetes-ca": "/nowhere/ca"],
                "cannot be combined with the kubeconfig"
            ),
        ])
    func faults(_ flags: [String: String], _ expected: String) {
        let error = #expect(throws: UserError.self) { try configuration(flags.mapValues { [$0] }) }
        #expect(error?.why.contains(expected) == true, "\(error?.line ?? "")")
    }
}
