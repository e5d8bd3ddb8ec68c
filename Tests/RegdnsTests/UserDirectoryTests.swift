import Cryptography
import Foundation
import HTTPClient
import NIOHTTP1
import RegdnsTestKit
import Testing

@testable import AccessControl
@testable import CommandSupport
@testable import regdns

@Suite("etcd user directory")
struct UserDirectoryTests {
    private let clock = VirtualClock()
    private let users: UserFile

    init() throws {
        let hash = try PasswordHash(of: "good")
        users = try UserFile(UserFile.line(name: "a", password: hash, namespace: "team", prefixes: []))
    }

    private func directory(limits: UserDirectory.Queue.Limits = .init()) -> UserDirectory {
        UserDirectory(
            users, operatorToken: OperatorToken(SecretBytes("operators".utf8)), limits: limits,
            now: { [clock] in Double(clock.now) / 1_000 })
    }

    private func identity(_ verdict: UserDirectory.Verdict?) -> UserDirectory.Identity? {
        if case .known(let identity)? = verdict { return identity }
        return nil
    }

    @Test("A password is valid only for its user, and root's password is the operator token")
    func passwords() async {
        let directory = directory()
        for _ in 0..<2 { #expect(identity(await directory.check("a", "good")) == .user("a")) }
        #expect(identity(await directory.check("root", "operators")) == .operators)
        for (name, password) in [("a", "bad"), ("a", "operators"), ("b", "good"), ("root", "good"), ("a\0go", "od")] {
            #expect(identity(await directory.check(name, password)) == nil, "\(name)")
        }
        #expect(directory.counts.refused == 5 && directory.counts.waiting == 0)
    }

    @Test("A password check in progress is repeated against the new users after a reload")
    func change() async {
        for (users, expected) in [(nil, .user("a")), (UserFile(), nil)] as [(UserFile?, UserDirectory.Identity?)] {
            var isMeanwhile = false
            while !isMeanwhile {
                let directory = directory()
                async let verdict = directory.check("a", "good")
                for _ in 0..<100_000 {
                    if directory.counts.waiting > 0 { break }
                    await Task.yield()
                }
                directory.use(users)
                // On a busy machine the check may finish before the reload, in which case the loop retries.
                isMeanwhile = directory.counts.waiting > 0
                let found = identity(await verdict)
                if isMeanwhile { #expect(found == expected) }
            }
        }
    }

    @Test("A session expires after five idle minutes and when the users are reloaded")
    func sessions() {
        let directory = directory()
        let token = directory.openSession(.user("a"))
        for _ in 0..<3 {
            clock.advance(milliseconds: 299_000)
            #expect(identity(directory.identity(ofSession: token)) == .user("a"))
        }
        clock.advance(milliseconds: 300_000)
        guard case .refused? = directory.identity(ofSession: token) else {
            Issue.record("the expired session was not refused")
            return
        }
        #expect(directory.identity(ofSession: "team") == nil)
        let other = directory.openSession(.operators)
        directory.use(nil)
        #expect(identity(directory.identity(ofSession: other)) == nil && directory.user("a") != nil)
        directory.use(UserFile())
        #expect(directory.user("a") == nil)
    }

    @Test("Excess concurrent password checks are refused without hashing")
    func bound() async {
        guard case .busy = await directory(limits: .init(checks: 0)).check("a", "good") else {
            Issue.record("the excess password check was not refused")
            return
        }
    }

    @Test("'keygen user' writes a line that the server reads, and the etcd port accepts the user")
    func program() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "regdns-users-\(UUID())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let made = try await RegdnsProcess.run(["keygen", "user", "a b", "--prefix", "/app/"])
        let password = try #require(made.errors.split(separator: ": ").last?.trimmingCharacters(in: .newlines))
        let file = folder.appending(path: "users")
        try Data(made.output.utf8).write(to: file)
        let server = try await RunningServer(["--auth", "trusted", "--users-file", file.path()])
        let port = try #require(server.addresses["etcd"])
        func authenticate(_ password: String) async throws -> (status: Int, text: String) {
            let body = #"{"name":"a b","password":"\#(password)"}"#
            let client = ServerClient(server: try ServerURL("http://\(port)"), token: nil)
            let reply = try await client.send(.POST, "/v3/auth/authenticate", json: Array(body.utf8))
            return (reply.status, String(decoding: reply.body, as: UTF8.self))
        }
        #expect(try await authenticate("bad").status == 400)
        let answer = try await authenticate(password)
        let token = try #require(answer.text.split(separator: "\"").first { $0.hasPrefix("session.") })
        let client = ServerClient(server: try ServerURL("http://\(port)"), token: String(token))
        for (key, status) in [("L2FwcC94", 200), ("L2I=", 403)] {
            let reply = try await client.send(.POST, "/v3/kv/range", json: Array(#"{"key":"\#(key)"}"#.utf8))
            #expect(reply.status == status)
        }
        let colon = try await RegdnsProcess.run(["keygen", "user", "a:b"])
        #expect(colon.status != 0 && colon.errors.contains("cannot contain a colon"))
    }
}
