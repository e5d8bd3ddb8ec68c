import Basics
import Cryptography
import HTTPClient
import JSON

@testable import CommandSupport
@testable import NodeSetup

/// The text of an invitation, and the same input as a token's content with a valid checksum.
struct InvitationPart: FuzzPart {
    var maximumLength: Int { 512 }
    var dictionary: [String] { [InvitationToken.prefix, ":8080", "[fd00::1]", "example.com", "@", "/", "%"] }

    func seeds() throws -> [[UInt8]] {
        ["10.0.0.1:8080", "[fd00::1]:443", "n1.example.com:1", "a/b:1"].flatMap { address in
            let content = [UInt8](repeating: 7, count: 48) + address.utf8
            return [content, Array(Self.text(of: content).utf8)]
        }
    }

    func run(_ bytes: [UInt8]) throws {
        for text in [String(decoding: bytes, as: UTF8.self), Self.text(of: bytes)] {
            guard let token = InvitationToken(text) else { continue }
            try checkEqual(token.text, text, "a token has two spellings")
            try check(token.secret.count == 16 && token.pin.count == 32, "the secret or the pin is short")
            try check(token.node.isSecure, "the secret would be sent without TLS")
            try check(InvitationToken(text.dropLast()) == nil, "a truncated token is accepted")
        }
    }

    private static func text(of content: [UInt8]) -> String {
        InvitationToken.prefix + Base64Text.encode(content + HashFunction.sha256.digest(content).prefix(4), .url)
    }
}

/// The response to a join, and an entry of the invitation file.
struct AdmissionPart: FuzzPart {
    var maximumLength: Int { 1_024 }
    var dictionary: [String] { ["settings", "files", "content", "private_content", "sha256", "uses_left", "expires"] }

    func seeds() throws -> [[UInt8]] {
        let admission = Admission(
            node: "n2", issuer: "n1", settings: ["domain": "a.test"],
            files: ["dnssec-key": [.init(label: "a=", content: [1], privateContent: [2])]], gossipKeys: ["a2V5"])
        let invitation = Invitation(
            digest: [UInt8](repeating: 1, count: 32), expiry: 1_800_000_000, usesLeft: 2,
            guests: [.init(name: "n2", address: "10.0.0.2")])
        return [admission.json.serialized(), invitation.stored.serialized()]
    }

    func run(_ bytes: [UInt8]) throws {
        guard let json = try? JSONValue.parse(bytes) else { return }
        if let admission = Admission(json: json) {
            try checkEqual(Admission(json: admission.json), admission, "admission")
        }
        if let invitation = Invitation(stored: json) {
            try checkEqual(
                Invitation(stored: invitation.stored)?.usesLeft ?? invitation.usesLeft, invitation.usesLeft, "uses")
        }
    }
}

/// A `client.yaml`. One that is accepted survives rewriting, and has servers for its token.
struct ClientFilePart: FuzzPart {
    var maximumLength: Int { 1_024 }
    var dictionary: [String] {
        ["servers: ", "token: ", "ca: |\n  ", "jwt-secret-file: ", "jwt-issuer: ", "jwt-audience: "]
    }

    func seeds() throws -> [[UInt8]] {
        [
            "servers: [https://10.0.0.1:8080, 'https://[fd00::1]:1/a']\ntoken: abc\nca: |\n  a\n  b\n",
            "jwt-secret-file: a b\njwt-issuer: \"null\"\njwt-audience: [é, '#', \"\\t\"]\n", "token: a", "tokn: a",
            "[a]",
            "ca: [a, b]", "a: [", "servers: [a]\ntoken: a b",
        ].map { Array($0.utf8) }
    }

    func run(_ bytes: [UInt8]) throws {
        guard let file = try? ClientFile(path: "/client.yaml", bytes: bytes) else { return }
        try check(file.token == nil || !file.servers.isEmpty, "a token without servers")
        var written = file
        // The writer gets only PEM that OpenSSL has formatted.
        written.authorities = nil
        let copy = try ClientFile(path: file.path, bytes: Array(written.text.utf8))
        try checkEqual(copy.text, written.text, "round trip")
        try checkEqual(copy.jwtAudiences, file.jwtAudiences, "audiences")
    }
}
