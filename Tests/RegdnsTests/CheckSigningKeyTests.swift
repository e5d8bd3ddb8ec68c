import Logging
import RegdnsTestKit
import Testing

@testable import HealthChecks

@Suite("The key that signs loopback checks")
struct CheckSigningKeyTests {
    @Test(
        "The key survives a restart and differs between nodes",
        arguments: ["STATE_DIRECTORY", "XDG_STATE_HOME", "HOME"])
    func restart(variable: String) throws {
        let folder = try TemporaryFolder()
        func signature(of node: String) -> String {
            let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
            return CheckSigningKey(node: node, environment: [variable: folder.path], logger: logger).sign([1])
        }
        let first = signature(of: "a")
        #expect(signature(of: "a") == first)
        #expect(signature(of: "b") != first)
    }
}
