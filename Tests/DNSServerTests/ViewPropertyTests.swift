import DNSWire
import Foundation
import RegdnsTestKit
import RegistryStore
import Testing

@testable import DNSServer

/// Compares the view with a model under random zone edits, registrations and expiries, for `REGDNS_VIEW_STEPS` steps.
/// Under AddressSanitizer it also detects use after free.
@Suite struct ViewPropertyTests {
    private static let steps = ProcessInfo.processInfo.environment["REGDNS_VIEW_STEPS"].flatMap { Int($0) } ?? 100_000

    @Test(arguments: [false, true]) func answersAreThoseOfAPlainModel(hasTwoTenants: Bool) throws {
        var random = SeededRandom(test: "answersAreThoseOfAPlainModel")
        // Start several fresh views, to find bugs that occur only early in their life.
        let rounds = max(1, Self.steps / 10_000)
        for round in 0..<rounds {
            // A small memory limit forces evictions.
            let limit = round.isMultiple(of: 2) ? AnswerMemory.defaultLimit : 2_000
            var run = try ViewRun(seed: random.next(), hasTwoTenants: hasTwoTenants, responseBytes: limit)
            for step in 0..<(Self.steps / rounds) {
                let fault = try run.step()
                try #require(fault == nil, "seed \(random.seed), round \(round), step \(step): \(fault ?? "")")
                guard step % 500 == 0 else { continue }
                let view = run.server.view
                try #require(view.invariantViolations() == [], "seed \(random.seed)")
                try #require(view.answerMemory.bytes == view.countedAnswerBytes, "seed \(random.seed), step \(step)")
                try #require(view.answerMemory.bytes <= limit)
            }
        }
    }

    /// Under churn, samples of a large service contain only its own members and eventually all of them.
    @Test func samplesOfALargeServiceAreItsOwnMembers() throws {
        var random = SeededRandom(test: "samplesOfALargeServiceAreItsOwnMembers")
        let server = try ViewHarness()
        var members: [Int] = []
        var number = 0
        func add() throws {
            number += 1
            let address = "10.\(number >> 16).\(number >> 8 & 255).\(number & 255)"
            try server.put("/skydns/local/skydns/big/i\(number)", #"{"host":"\#(address)"}"#)
            members.append(number)
        }
        for _ in 0..<4_500 { try add() }
        for step in 0..<max(20, Self.steps / 5_000) {
            // A contiguous range disappears, as when a rack fails, while other instances register.
            let start = random.below(members.count)
            let end = min(start + random.below(800), members.count)
            for gone in members[start..<end] { try server.delete("/skydns/local/skydns/big/i\(gone)") }
            members.removeSubrange(start..<end)
            for other in 0..<50 {
                try server.put("/skydns/local/skydns/other/o\(step)-\(other)", #"{"host":"172.16.0.1"}"#)
            }
            for _ in 0..<random.below(800) { try add() }
            var seen: Set<String> = []
            for _ in 0..<20 where seen.count < members.count {
                let texts = try server.sendQuery("big.skydns.local", .a, tcp: true).texts
                let foreign = texts.filter { $0.hasSuffix(" 172.16.0.1") }
                try #require(foreign.isEmpty, "seed \(random.seed), step \(step): \(foreign.prefix(3))")
                seen.formUnion(texts)
                server.time.advance(60)
            }
            try #require(seen.count == members.count, "seed \(random.seed), step \(step): not all members are shown")
            try #require(server.view.invariantViolations() == [], "seed \(random.seed), step \(step)")
        }
    }
}
