import DNSWire
import RegistryStore
import Synchronization
import Testing

@testable import DNSServer

/// The view applies large removals after the store's lock is released, so the same keys can be written meanwhile.
@Suite struct LongRemovalTests {
    /// An observer that writes after the store is unlocked and before the view has removed anything.
    private final class Meanwhile: RegistryObserver {
        let writes = Mutex<(@Sendable () throws -> Void)?>(nil)
        let errors = Mutex<[any Error]>([])

        func registryDidChange(_ batch: ChangeBatch) {}

        func finishLongBatch() {
            guard let write = writes.withLock({ $0.take() }) else { return }
            do { try write() } catch { errors.withLock { $0.append(error) } }
        }
    }

    private static let directory = "/skydns/local/skydns/many"

    private func fill(_ server: ViewHarness) throws {
        for number in 0..<250 { try server.put("\(Self.directory)/i\(number)", #"{"host":"10.0.0.\#(number)"}"#) }
    }

    private func removeAll(_ server: ViewHarness) throws {
        _ = try server.registry.apply([
            .deleteRange(
                namespace: .default, lower: Array("\(Self.directory)/".utf8), upper: Array("\(Self.directory)0".utf8))
        ])
    }

    @Test func nothingIsLeftWhenTheWriteReturns() throws {
        let server = try ViewHarness()
        let names = server.view.counts.names
        try fill(server)
        #expect(try server.sendQuery("many.skydns.local", .a, tcp: true).answers.count == 250)
        try removeAll(server)
        #expect(try server.sendQuery("many.skydns.local", .a).rcode == .nxDomain)
        #expect(server.view.counts.names == names && server.view.invariantViolations().isEmpty)
    }

    @Test func keysThatAreWrittenMeanwhileStay() throws {
        let meanwhile = Meanwhile()
        let server = try ViewHarness(observer: meanwhile)
        try fill(server)
        meanwhile.writes.withLock {
            $0 = {
                try server.put("\(Self.directory)/i7", #"{"host":"10.9.9.7"}"#)
                try server.put("\(Self.directory)/i8", #"{"host":"10.0.0.8"}"#)
                try server.put("\(Self.directory)/i9", #"{"host":"10.9.9.8"}"#)
                try server.put("\(Self.directory)/i9", #"{"host":"10.9.9.9"}"#)
                try server.put("\(Self.directory)/i10", #"{"host":"10.9.9.10"}"#)
                try server.delete("\(Self.directory)/i10")
                // An entry that is being removed may still be served briefly.
                #expect(
                    try server.sendQuery("i11.many.skydns.local", .a).texts == ["i11.many.skydns.local. A 10.0.0.11"])
            }
        }
        try removeAll(server)
        #expect(meanwhile.errors.withLock { $0.isEmpty })
        let answer = try server.sendQuery("many.skydns.local", .a)
        #expect(answer.texts.map { $0.split(separator: " ").last } == ["10.0.0.8", "10.9.9.7", "10.9.9.9"])
        #expect(try server.sendQuery("i10.many.skydns.local", .a).rcode == .nxDomain)
        #expect(server.view.invariantViolations().isEmpty)
        try removeAll(server)
        #expect(try server.sendQuery("many.skydns.local", .a).rcode == .nxDomain)
    }
}
