package import HTTPServer
package import RegistryStore

/// Identifies a cached response. It includes the namespace and the token's scope, and is compared byte by byte, so a
/// response never reaches a client with other rights.
package struct ResponseKey: Hashable, Sendable {
    /// Everything but the compression.
    package private(set) var bytes: [UInt8] = []
    private var compresses: Bool

    /// - Parameters:
    ///   - parts: Everything else in the request that affects the response, such as its target and format.
    ///   - mayCompress: False if the dialect still needs the plain body.
    package init(_ parts: [String], of call: HTTPCall, in namespace: Namespace, mayCompress: Bool = true) {
        compresses = mayCompress && HeaderText.acceptsGzip(call.headers[.acceptEncoding])
        bytes.reserveCapacity(96)
        append([namespace.text])
        append(parts)
        guard let scope = ScopedAccess.current?.scope else { return }
        append(scope.services)
        append(scope.keyPrefixes)
        append(scope.isReadOnly ? ["read-only"] : [])
    }

    /// Ends each string, and then the list, with a byte that UTF-8 never contains.
    private mutating func append(_ strings: [String]) {
        for string in strings {
            bytes.append(contentsOf: string.utf8)
            bytes.append(0xff)
        }
        bytes.append(0xfe)
    }

    /// A key that no response has.
    var forAttachment: ResponseKey {
        var key: ResponseKey = self
        key.bytes.append(0)
        key.compresses = false
        return key
    }

    /// Returns the response compressed if the client accepts that, so that a hit needs no compression.
    package func encoded(_ response: HTTPResponse) -> HTTPResponse {
        var response: HTTPResponse = response
        if compresses { response.compress() }
        return response
    }
}

extension HTTPResponse {
    /// Compresses the body with gzip, unless it is empty, streamed or already encoded.
    mutating func compress() {
        guard case .bytes(let bytes) = body, !bytes.isEmpty, headers[.contentEncoding] == nil else { return }
        body = .bytes(Gzip.compress(bytes))
        headers.append(.contentEncoding, "gzip")
    }
}
