/// A fallback response that the listener itself sends for status requests when the request handlers have hung.
package struct HangReport: Sendable {
    /// The request paths that the fallback applies to.
    package var paths: [String]
    /// Returns a buffered response if the server has hung, or nil otherwise. Called on an event loop, so it must not
    /// block.
    package var response: @Sendable () -> HTTPResponse?

    package init(paths: [String] = [], response: @escaping @Sendable () -> HTTPResponse? = { nil }) {
        self.paths = paths
        self.response = response
    }

    /// Returns whether the fallback applies to a request target.
    func covers(_ target: String) -> Bool {
        paths.contains { path in
            target.utf8.starts(with: path.utf8)
                && target.utf8.dropFirst(path.utf8.count).first.map { $0 == UInt8(ascii: "?") } ?? true
        }
    }
}
