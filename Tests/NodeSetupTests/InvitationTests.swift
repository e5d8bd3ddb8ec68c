import Files
import Foundation
import HTTPClient
import HTTPServer
import Logging
import RegdnsTestKit
import RegistryStore
import Testing

@testable import NodeSetup

@Suite("Invitations")
struct InvitationTests {
    private let guest = Invitation.Guest(name: "n2", address: "10.0.0.2")
    private let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    private func invitation(_ number: UInt8, uses: Int = 1, expiry: Int64 = 4_000_000_000) -> Invitation {
        Invitation(digest: Invitation.digest(of: [number], issuer: "n1"), expiry: expiry, usesLeft: uses)
    }

    @Test("A token survives its text form", arguments: ["10.0.0.1:8080", "[fd00::1]:443", "n1.example.com:1"])
    func tokenRoundTrip(address: String) throws {
        let token = InvitationToken(
            secret: Array(0..<16), pin: Array(100..<132), node: try #require(InvitationToken.origin(address)))
        #expect(InvitationToken(token.text) == token)
        #expect(token.node.description == "https://" + address)
    }

    @Test("A token with any changed, missing or added character is rejected")
    func alteredTokens() throws {
        let node = try #require(InvitationToken.origin("10.0.0.1:8080"))
        let text = Array(InvitationToken(secret: Array(0..<16), pin: Array(100..<132), node: node).text)
        for index in text.indices {
            #expect(InvitationToken(String(text[..<index])) == nil)
            for other in "Aa0-_." where other != text[index] {
                var changed = text
                changed[index] = other
                #expect(InvitationToken(String(changed)) == nil)
            }
        }
        #expect(InvitationToken(String(text) + "A") == nil)
    }

    @Test("An invitation admits as many nodes as it has uses, and only its guest can return one")
    func uses() throws {
        var book = InvitationBook()
        let two = invitation(1, uses: 2)
        try book.add(two)
        _ = try book.redeem(two.digest, for: guest)
        _ = try book.redeem(two.digest, for: .init(name: "n3", address: "10.0.0.3"))
        #expect(throws: APIError.self) { try book.check(two.digest) }
        #expect([book.release(id: two.id, guest: "n4"), book.release(id: two.id, guest: "n2")] == [false, true])
        #expect([book.release(id: two.id, guest: "n2")] == [false])
        #expect(book.open.map(\.usesLeft) == [1])
    }

    @Test("The same secret is not valid at a node with another name")
    func clone() throws {
        var book = InvitationBook()
        try book.add(invitation(1))
        #expect(throws: APIError.self) { try book.check(Invitation.digest(of: [1], issuer: "n2")) }
    }

    @Test("A node holds 64 invitations, and a used one makes room")
    func invitationLimit() throws {
        var book = InvitationBook()
        for number in 0..<64 { try book.add(invitation(UInt8(number))) }
        #expect(throws: APIError.self) { try book.add(invitation(64)) }
        _ = try book.redeem(invitation(7).digest, for: guest)
        try book.add(invitation(64))
        #expect(book.open.count == 64)
    }

    @Test("An invitation remembers its latest 100 guests")
    func guestLimit() throws {
        var book = InvitationBook()
        let many = invitation(1, uses: 200)
        try book.add(many)
        for number in 1...101 { _ = try book.redeem(many.digest, for: .init(name: "n\(number)", address: "10.0.0.2")) }
        #expect(book.open.first?.guests.map(\.name) == (2...101).map { "n\($0)" })
        #expect(book.open.first?.usesLeft == 99)
    }

    @Test("Ten failures block only their address, until the minute ends")
    func failureLimit() {
        var attempts = FailedAttempts()
        for _ in 1...9 { attempts.record("a", now: 1_000) }
        #expect(attempts.delay(of: "a", now: 1_000) == nil)
        attempts.record("a", now: 1_000)
        #expect(attempts.delay(of: "a", now: 31_000) == 30)
        #expect(attempts.delay(of: "b", now: 31_000) == nil)
        #expect(attempts.delay(of: "a", now: 61_000) == nil)
    }

    @Test("Addresses beyond 1,024 share one count")
    func addressLimit() {
        var attempts = FailedAttempts()
        for number in 1...1_034 { attempts.record("\(number)", now: 0) }
        #expect(attempts.delay(of: "new", now: 0) == 60)
        #expect(attempts.delay(of: "1", now: 0) == nil)
    }

    @Test("A use survives a restart, and an invitation ends at its expiry")
    func restart() throws {
        let (folder, clock) = (try TemporaryFolder(), VirtualClock())
        let saved = invitation(1, uses: 2, expiry: clock.registryClock.unixMilliseconds() / 1_000 + 60)
        let first = InvitationStore(directory: folder.path, clock: clock.registryClock, logger: logger)
        try first.change { book throws(APIError) in try book.add(saved) }
        let used = try first.change { book throws(APIError) in try book.redeem(saved.digest, for: guest) }
        let second = InvitationStore(directory: folder.path, clock: clock.registryClock, logger: logger)
        #expect(second.current.open == [used])
        clock.advance(milliseconds: 60_000)
        #expect(second.current.open.isEmpty)
    }

    @Test("No node is admitted if the use cannot be saved, and a cancellation takes effect anyway")
    func failingDisk() throws {
        let folder = try TemporaryFolder()
        let store = InvitationStore(directory: folder.path + "/data", clock: .system, logger: logger)
        let saved = invitation(1)
        try store.change { book throws(APIError) in try book.add(saved) }
        try FileManager.default.removeItem(atPath: folder.path + "/data")
        _ = try folder.write("data", "not a directory")
        #expect(throws: APIError.self) {
            try store.change { book throws(APIError) in try book.redeem(saved.digest, for: guest) }
        }
        #expect(store.current.open == [saved])
        #expect(store.cancel(id: saved.id))
        #expect(store.current.open.isEmpty)
    }

    @Test("A damaged file admits no node", arguments: ["", "{}", "[{}]", "[", #"[{"sha256":"00","uses_left":1}]"#])
    func damagedFile(text: String) throws {
        let folder = try TemporaryFolder()
        _ = try folder.write("invitations.json", text)
        #expect(InvitationStore(directory: folder.path, clock: .system, logger: logger).current.invitations.isEmpty)
    }
}
