import Foundation
import Logging
import RegdnsTestKit
import Settings
import Synchronization
import TLS
import Testing

@testable import APISupport

@Suite("Certificates that a node issues")
struct RenewalTests {
    /// Counts renewals, after checking that the material works for a server.
    private final class Listener: RenewableTLS {
        let renewals = Mutex(0)

        func renew(_ material: TLSMaterial) throws(TLSMaterialError) {
            _ = try ServerTLS(material, protocols: [])
            renewals.withLock { $0 += 1 }
        }
    }

    private final class Machine: Sendable {
        let now = Atomic<Int64>(RenewalTests.start)
        let address = Mutex("10.0.0.1")
    }

    private enum Section: SettingSection {
        static let title = ""
        static let settings = HTTPSettings.all
    }

    private static let start: Int64 = 1_800_000_000
    private static let day: Int64 = 86_400
    private let folder: TemporaryFolder
    private let machine = Machine()
    private let tls: ReloadableTLS<Listener>
    private let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    init() throws {
        folder = try TemporaryFolder()
        let (certificate, key) = try CertificateAuthority.create(
            name: "CA", validity: 0...Self.start + 1_000 * Self.day)
        var files = try CertificateFiles(
            authorities: nil,
            certificate: .init(
                location: "ca", path: folder.write("ca.pem", String(decoding: certificate, as: UTF8.self))),
            key: .init(location: "key", path: folder.write("ca.key", String(decoding: key, as: UTF8.self))),
            flags: ("", ""))
        files.subject = CertificateSubject(
            names: { [machine] in
                var names = CertificateNames()
                names.addresses = [machine.address.withLock { $0 }]
                return names
            }, now: { [machine] in machine.now.load(ordering: .relaxed) })
        tls = try ReloadableTLS(files, for: "tests") { _ in Listener() }
    }

    @Test(
        "A new connection renews the certificate once it is 60 days old, or the clock has gone back",
        arguments: [(0, 0), (60 * day - 1, 0), (60 * day, 1), (400 * day, 1), (-600, 0), (-day, 1)] as [(Int64, Int)])
    func byAge(offset: Int64, renewals: Int) {
        machine.now.store(Self.start + offset, ordering: .relaxed)
        _ = tls.current(logger: logger)
        #expect(tls.current(logger: logger).renewals.withLock { $0 } == renewals)
        #expect(tls.certificateExpiry == Self.start + (renewals == 0 ? 0 : offset) + 90 * Self.day)
    }

    @Test("The CA is listed with its own expiry, which renewals do not move")
    func authority() {
        machine.now.store(Self.start + 990 * Self.day, ordering: .relaxed)
        tls.reloadIfChanged(logger: logger)
        let due = tls.credentials.filter { $0.reportedDuring.contains(Self.start + 990 * Self.day) }
        #expect(due.map(\.kind) == [.authority])
        #expect(due.first?.expiry == Self.start + 1_000 * Self.day)
        #expect(due.first?.message(now: Self.start).hasPrefix("the CA 'CA' in ca ") == true)
    }

    @Test("A changed address renews the certificate once")
    func byAddress() {
        tls.reloadIfChanged(logger: logger)
        machine.address.withLock { $0 = "10.0.0.2" }
        for _ in 1...2 { tls.reloadIfChanged(logger: logger) }
        #expect(tls.side.renewals.withLock { $0 } == 1)
    }

    @Test("Renewals continue while the CA's files are damaged")
    func damagedFiles() throws {
        _ = try folder.write("ca.key", "damaged")
        tls.reload(logger)
        machine.now.store(Self.start + 100 * Self.day, ordering: .relaxed)
        #expect(tls.current(logger: logger).renewals.withLock { $0 } == 1)
        #expect(tls.problem?.contains("ca.key") == true)
    }

    @Test("A wildcard listener adds up to 64 interface addresses, and a node name counts only if it is a host name")
    func interfaceLimit() throws {
        func names(_ http: String) throws -> CertificateNames {
            let flags = ["http": [http], "tls-name": ["*.Example.com,192.0.2.1"]]
            return ListenerNames(
                try SettingValues(SettingTable([Section.self]), flags: flags, environment: [:]), hostName: "a b"
            )
            .current { ["fe80::1"] + (1...70).map { "10.0.0.\($0)" } }
        }
        #expect(try names("10.0.0.1:1").addresses == ["10.0.0.1", "127.0.0.1", "192.0.2.1", "::1"])
        #expect(try names("10.0.0.1:1").dnsNames == ["*.example.com", "localhost"])
        #expect(
            try Set(names("0.0.0.0:1").addresses)
                == Set((1...64).map { "10.0.0.\($0)" } + ["127.0.0.1", "192.0.2.1", "::1"]))
    }
}
