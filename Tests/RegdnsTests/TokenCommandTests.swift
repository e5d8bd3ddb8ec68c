import ArgumentParser
import Foundation
import RegdnsTestKit
import RegistryClient
import Settings
import Testing

@testable import AccessControl
@testable import regdns

@Suite("regdns token", .timeLimit(.minutes(2)))
struct TokenCommandTests {
    private static let now: Int64 = 1_800_000_000

    private let folder: TemporaryFolder
    private let secretFile: String

    init() throws {
        folder = try TemporaryFolder()
        secretFile = try folder.write("jwt.secret", "a secret of more than thirty-two bytes\n")
    }

    private func issue(_ arguments: [String], environment: [String: String] = [:]) throws -> String {
        let command = try TokenCommand.parse(arguments)
        return try command.issue(command.settings(.server, environment: environment), now: Self.now)
    }

    /// Verifies a token as a server with these flags does.
    private func claims(of token: String, server flags: [String: [String]]) throws -> TokenKeys.Claims {
        let files = try TokenFiles(SettingValues(.server, flags: flags, environment: [:]))
        return try files.read().claims(of: token, at: Double(Self.now), requiring: files.requirements)
    }

    @Test(
        "The token names the namespace and expires when requested",
        arguments: [
            ([], 86_400), (["--expires", "90m"], 5_400), (["--expires", "30d"], 2_592_000),
            (["--expires", "never"], nil),
        ] as [([String], Int64?)])
    func lifetime(arguments: [String], seconds: Int64?) throws {
        let token = try issue(["--namespace", "t\"ä", "--jwt-secret-file", secretFile] + arguments)
        let verified = try claims(of: token, server: ["jwt-secret-file": [secretFile]])
        #expect(verified.namespace == "t\"ä")
        #expect(verified.expiry == seconds.map { Double(Self.now + $0) })
    }

    @Test("Settings come from flags, variables and the configuration file, in that order")
    func precedence() throws {
        let config = try folder.write(
            "regdns.yaml", "auth: jwt\njwt-secret-file: \(secretFile)\njwt-issuer: file\njwt-audience: [a, b]\n")
        let cases: [(flags: [String], environment: [String: String], issuer: String)] = [
            (["--config", config], [:], "file"), ([], ["REGDNS_CONFIG": config], "file"),
            (["--config", config], ["REGDNS_JWT_ISSUER": "variable"], "variable"),
            (["--config", config, "--jwt-issuer", "flag"], ["REGDNS_JWT_ISSUER": "variable"], "flag"),
        ]
        for (flags, environment, issuer) in cases {
            let token = try issue(["--namespace", "team"] + flags, environment: environment)
            let server = ["jwt-secret-file": [secretFile], "jwt-issuer": [issuer], "jwt-audience": ["b"]]
            #expect(try claims(of: token, server: server).namespace == "team")
        }
    }

    @Test(
        "A private key signs tokens that its public key verifies",
        arguments: [
            ["ed25519"], ["EC", "-pkeyopt", "ec_paramgen_curve:P-256"], ["EC", "-pkeyopt", "ec_paramgen_curve:P-384"],
            ["RSA", "-pkeyopt", "rsa_keygen_bits:2048"],
        ])
    func privateKey(algorithm: [String]) async throws {
        let tools = try await TestCA()
        let (key, publicKey) = (tools.path("jwt.key"), tools.path("jwt.pub"))
        try await tools.openssl(["genpkey", "-out", key, "-algorithm"] + algorithm)
        try await tools.openssl(["pkey", "-in", key, "-pubout", "-out", publicKey])
        let token = try issue(["--namespace", "team", "--signing-key", key])
        #expect(try claims(of: token, server: ["jwt-key-file": [publicKey]]).namespace == "team")

        let server = ["--namespace", "team", "--jwt-key-file", publicKey]
        let mismatch = #expect(throws: UserError.self) { try issue(server + ["--signing-key", tools.path("ca.key")]) }
        #expect(mismatch?.why.hasPrefix("the server would reject it") == true)
        let publicOnly = #expect(throws: UserError.self) { try issue(server) }
        #expect(publicOnly?.why == "a public key cannot sign tokens")
    }

    @Test("Invalid input names its cause")
    func errors() throws {
        let valid = ["--namespace", "team", "--jwt-secret-file", secretFile]
        let cases = [
            (["--namespace", "team"], "no signing key is configured"),
            (["--namespace", "", "--jwt-secret-file", secretFile], "is not a valid namespace"),
            (valid + ["--expires", "0s"], "is not a valid lifetime"),
            (valid + ["--expires", "24"], "is not a valid lifetime"),
            (valid + ["--signing-key", secretFile], "does not contain a usable private key"),
            (valid + ["--signing-key", folder.path + "/missing"], "does not exist"),
        ]
        for (arguments, cause) in cases {
            let error = #expect(throws: UserError.self) { try issue(arguments) }
            #expect(error?.why.contains(cause) == true, "\(arguments): \(String(describing: error))")
        }
    }

    @Test("--out does not overwrite a file that holds something other than a token")
    func protectsOtherFiles() async throws {
        let command = try TokenCommand.parse(["--namespace", "a", "--jwt-secret-file", secretFile, "--out", secretFile])
        await #expect(throws: UserError.self) { try await command.run(table: .server) }
        #expect(try String(contentsOfFile: secretFile, encoding: .utf8).hasPrefix("a secret"))
    }

    @Test("A server accepts the token from a private file, and the operator token sees that namespace")
    func endToEnd() async throws {
        let path = try folder.write("team.token", try issue(["--namespace", "old", "--jwt-secret-file", secretFile]))
        try await TokenCommand.parse(["--namespace", "team", "--jwt-secret-file", secretFile, "--out", path]).run(
            table: .server)
        #expect(try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int == 0o600)
        let token = try String(contentsOfFile: path, encoding: .utf8).trimmingCharacters(in: .newlines)

        let server = try await RunningServer([
            "--auth", "jwt", "--jwt-secret-file", secretFile, "--operator-token-file",
            try folder.write("operator.token", "the-operator-token"),
        ])
        _ = try await RegdnsClient(server.http, token: token).registerOnce(NewInstance("web", at: "10.0.0.1:80"))
        func services(token: String, namespace: String?) async throws(RegdnsError) -> [String] {
            var settings = RegdnsClient.Settings()
            settings.namespace = namespace
            return try await RegdnsClient(server.http, token: token, settings: settings).services()
        }
        #expect(try await services(token: "the-operator-token", namespace: "team") == ["web"])
        #expect(try await services(token: "the-operator-token", namespace: nil) == [])
        let forbidden = await #expect(throws: RegdnsError.self) { try await services(token: token, namespace: "other") }
        #expect(forbidden?.status == 403)
        let invalid = await #expect(throws: RegdnsError.self) { try await services(token: token, namespace: "team ") }
        #expect(invalid?.code == .badSettings)
    }
}
