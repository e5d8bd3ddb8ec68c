import DNSClient
import Foundation
import HTTPClient
import Logging
import ServerRuntime
import Settings
import Testing

@testable import CommandSupport
@testable import regdns

@Suite("Client input parsing and output formatting")
struct ClientTextTests {
    @Test(
        "Server URLs are parsed and normalized",
        arguments: [
            ("http://127.0.0.1:8080", "http://127.0.0.1:8080"), ("127.0.0.1:8080", "http://127.0.0.1:8080"),
            ("http://[::1]:9/base/", "http://[::1]:9/base"), ("HTTP://registry.example", "http://registry.example:80"),
            ("https://h", "https://h:443"), ("https://h:8080/a/", "https://h:8080/a"),
        ])
    func serverURLs(text: String, expected: String) throws {
        #expect(try ServerURL(text).description == expected)
    }

    @Test(
        "Invalid server URLs are rejected",
        arguments: [
            "", "http://", "ftp://h", "http://h?x", "http://u:p@h", "http://h:99999999", "http://h#f",
        ])
    func noServerURLs(text: String) {
        #expect(throws: UserError.self) { try ServerURL(text) }
    }

    @Test("Names are percent-encoded as one path segment")
    func percentEncoding() {
        #expect(PercentEncoding.part("a/b c?ü%~") == "a%2Fb%20c%3F%C3%BC%25~")
    }

    @Test(
        "IP addresses convert to reverse names",
        arguments: [
            ("10.0.0.7", "7.0.0.10.in-addr.arpa."),
            ("2001:db8::1", "1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa."),
        ])
    func reverseNames(text: String, expected: String) {
        #expect(ReverseLookupName.of(text) == expected)
        #expect(ReverseLookupName.of("web.skydns.local") == nil)
    }

    @Test("Tables align columns and escape newlines in values")
    func table() {
        let table = TextTable(
            columns: [.init(title: "A"), .init(title: "BB")], rows: [["x\ny", ""], ["long value", "z"]]
        ).text(on: .none)
        #expect(table == "A           BB\nx\\ny\nlong value  z")
    }
}

@Suite("Log lines")
struct LogLineTests {
    private func line(_ format: LogFormat, message: String = "hello", metadata: [(key: String, value: String)] = [])
        -> String
    {
        let time = Date(timeIntervalSince1970: 1_700_000_000.25)
        return String(
            decoding: LogLine.bytes(
                format, time: time, level: .info, module: "dns", message: message, metadata: metadata), as: UTF8.self)
    }

    @Test("A text log entry is one line, with values quoted where necessary")
    func text() {
        #expect(
            line(.text, metadata: [(key: "a", value: "1"), (key: "b", value: "x y"), (key: "c", value: "q\"\\")])
                == "2023-11-14T22:13:20.250Z info    dns: hello a=1 b=\"x y\" c=\"q\\\"\\\\\"\n")
        #expect(line(.text, message: "a\nb\u{1B}[0m") == "2023-11-14T22:13:20.250Z info    dns: a\\nb\\u{1b}[0m\n")
    }

    @Test("The json format uses Amalgam8's fields, and logstash uses its event schema")
    func objects() throws {
        let metadata = [(key: "k", value: "a\"b\u{1}\n")]
        let json = try object(line(.json, metadata: metadata))
        #expect(
            json == [
                "time": "2023-11-14T22:13:20.250Z", "level": "info", "module": "dns", "msg": "hello",
                "k": "a\"b\u{1}\n",
            ])
        let logstash = try object(line(.logstash, metadata: metadata))
        #expect(
            logstash == [
                "@timestamp": "2023-11-14T22:13:20.250Z", "@version": "1", "level": "info", "module": "dns",
                "message": "hello", "k": "a\"b\u{1}\n",
            ])
    }

    private func object(_ line: String) throws -> [String: String] {
        #expect(line.hasSuffix("\n") && line.dropLast().allSatisfy { !$0.isNewline })
        return try JSONDecoder().decode([String: String].self, from: Data(line.utf8))
    }
}
