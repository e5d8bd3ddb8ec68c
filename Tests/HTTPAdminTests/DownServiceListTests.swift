import JSON
import RegistryStore
import Testing

@testable import HTTPAdmin
@testable import HTTPServer

struct DownServiceListTests {
    @Test("The list follows every change, with its index and when that does not fit", arguments: [1 << 20, 0])
    func index(maxIndexBytes: Int) async throws {
        let api = try APIFixture(maxIndexBytes: maxIndexBytes)
        func register(_ service: String, _ number: Int, _ status: String) async throws {
            _ = try await api.register(
                service, "10.0.0.1:\(number + 1)", #","instance_id":"i\#(number)","replace":true,"status":"\#(status)""#
            )
        }
        func down() async throws -> [String] {
            let document = try JSONValue.parse(await api.sendRequest(.get, "/api/v1/down-services").bytes)
            return document.member("services")?.arrayValue?.compactMap { $0.member("service_name")?.stringValue } ?? []
        }
        for number in 0..<80 { try await register("s\(number / 2)", number, number < 3 ? "OUT_OF_SERVICE" : "UP") }
        #expect(try await down() == ["s0"])
        try await register("s1", 3, "STARTING")
        #expect(try await down() == ["s0", "s1"])
        try await register("s0", 0, "UP")
        for number in [2, 3] { _ = await api.sendRequest(.delete, "/api/v1/instances/i\(number)") }
        #expect(try await down() == [])

        var results = LocalResults()
        let failure = CheckResult(
            id: "tcp", type: "tcp", state: .critical, output: "refused", since: 1, isPending: false)
        for id in ["i10", "i11", "i12"] { results.set([failure], of: id, in: .default) }
        api.registry.localHealth.set(results)
        #expect(try await down() == ["s5"])
    }
}
