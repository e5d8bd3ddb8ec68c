import DNSWire
import RegistryStore
import Testing

@testable import DNSServer

extension ViewHarness {
    /// The PTR targets of the address of a numbered instance.
    func pointerTargets(_ number: Int) throws -> [String] {
        try sendQuery("\(number).0.0.10.in-addr.arpa", .ptr).answers.map {
            RecordText.format(type: .ptr, rdata: $0.rdata)
        }
    }
}

/// `--ptr-names service`
@Suite struct ServicePointerTests {
    @Test func pointsToTheService() throws {
        let server = try ViewHarness { $0.ptrNames = .service }
        try server.add("My.NAS", 1)
        for id in ["a", "b"] { try server.register("web", id, host: .ipv4(0x0A00_0002), port: id == "a" ? 80 : 81) }
        try server.add("web", 3)
        #expect(try server.pointerTargets(1).map { $0.lowercased() } == ["my-nas.skydns.local."])
        for number in [2, 3] { #expect(try server.pointerTargets(number) == ["web.skydns.local."]) }
    }

    @Test func pointsToTheInstanceIfTheServiceMayNotReturnTheAddress() throws {
        let server = try ViewHarness { $0.ptrNames = .service }
        for number in [1, 2] { try server.add("db", number, priority: number) }
        try server.setPolicy("db", #"{"failover":true}"#)
        #expect(try server.pointerTargets(1) == ["db.skydns.local."])
        #expect(try server.pointerTargets(2) == ["i2.db.skydns.local."])
        try server.setPolicy("db", #"{"max_answers":1}"#)
        #expect(try server.pointerTargets(1) == ["i1.db.skydns.local."])
        for number in 10..<30 { try server.add("large", number) }
        #expect(try server.pointerTargets(10) == ["i10.large.skydns.local."])
    }
}
