import HTTPClient
import NIOHTTP1
import RegistryClient
import Settings

@testable import CommandSupport

extension ServerClient {
    /// Sends a request and reads the whole response.
    func send(_ method: HTTPMethod, _ path: String, json body: [UInt8]? = nil) async throws(UserError) -> HTTPReply {
        try await withUserError { () async throws(RegdnsError) in
            try await link.send(method, path, json: body)
        }
    }
}
