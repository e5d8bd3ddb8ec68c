import DNSWire

@testable import TSIG

/// A TSIG key file. The statement that `regdns keygen` writes for each of its keys must parse too.
struct KeyFilePart: FuzzPart {
    var dictionary: [String] {
        ["key ", "algorithm ", "secret ", "hmac-sha256", "-128", "hmac-md5", "gss-", "/*", "*/"]
    }

    func seeds() throws -> [[UInt8]] {
        let statement = #"key "dhcp" { algorithm hmac-sha256; secret "c2VjcmV0"; };"#
        return try SeedFiles.literals(in: "TSIGTests/KeyFileTests.swift") + [Array(statement.utf8)]
    }

    func run(_ input: [UInt8]) throws {
        let statements: [TSIGKeyFile.Statement]
        do {
            statements = try TSIGKeyFile.parse(String(decoding: input, as: UTF8.self))
        } catch {
            let lineCount = 1 + input.count { $0 == UInt8(ascii: "\n") }
            return try check((1...lineCount).contains(error.line), "an error in line \(error.line) of \(lineCount)")
        }
        for (key, _) in statements {
            try check(key.algorithm.validMACSizes.contains(key.minMACSize), "the key allows \(key.minMACSize) bytes")
            let again = try TSIGKeyFile.parse(TSIGKeyFile.generate(name: key.name, algorithm: key.algorithm))
            try check(again.count == 1 && again[0].key.name == key.name, "the name \(key.name) changed")
            try checkEqual(again[0].key.algorithm, key.algorithm, "algorithm")
        }
    }
}
