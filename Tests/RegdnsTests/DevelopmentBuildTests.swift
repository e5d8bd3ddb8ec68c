import Foundation
import JSON
import RegdnsTestKit
import Testing

@Suite("The notice of a development build")
struct DevelopmentBuildTests {
    #if DEBUG
        private let isDevelopment = true
    #else
        private let isDevelopment = false
    #endif

    @Test("Only a development build names make release, in its log and in status")
    func notice() async throws {
        let server = try await RunningServer([])
        let status = try JSONValue.parse(Array(try await server.run("status").output.utf8))
        let table = try await server.run("status", "--output", "table").output
        server.process.signal(SIGTERM)
        let log = try await server.process.end().errors
        for text in [status.member("facts")?.member("build")?.stringValue ?? "", table, log] {
            #expect(text.contains("development build") == isDevelopment, "\(text)")
            #expect(text.contains("make release") == isDevelopment, "\(text)")
        }
        #expect(status.member("version")?.stringValue?.wholeMatch(of: /\d+\.\d+\.\d+/) != nil)
    }
}
