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
        let path = target.utf8.prefix { $0 != UInt8(ascii: "?") }
        return paths.contains { $0.utf8.elementsEqual(path) }
    }
}
