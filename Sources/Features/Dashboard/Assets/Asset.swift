import Basics
import CEmbeddedFiles
import HTTPServer

/// A static file for the pages. Its name includes a content hash, so browsers may cache it forever.
final class Asset: Sendable {
    let name: String
    private let type: String
    private let plain: [UInt8]
    /// The gzip form, compressed once for all requests.
    private let compressed: [UInt8]

    private init(_ stem: String, _ fileExtension: String, type: String, _ text: UnsafePointer<CChar>) {
        // SAFETY: every embedded file is a constant that ends in NUL.
        plain = Array(unsafe String(cString: text).utf8)
        compressed = Gzip.compress(plain)
        name = "\(stem)-\(String(FNV1a(plain).value, radix: 36)).\(fileExtension)"
        self.type = type
    }

    static let style = unsafe Asset("dashboard", "css", type: "text/css; charset=utf-8", embedded_dashboard_css)
    static let script = unsafe Asset("dashboard", "js", type: "text/javascript; charset=utf-8", embedded_dashboard_js)
    static let icon = unsafe Asset("icon", "svg", type: "image/svg+xml", embedded_dashboard_icon)

    static func named(_ name: String) -> Asset? { [style, script, icon].first { $0.name == name } }

    func response(to call: HTTPCall) -> HTTPResponse {
        let isCompressed = HeaderText.acceptsGzip(call.headers[.acceptEncoding])
        var response = HTTPResponse(
            status: .ok, headers: [.contentType: type, .cacheControl: "public, max-age=31536000, immutable"],
            body: .bytes(isCompressed ? compressed : plain))
        if isCompressed { response.headers[.contentEncoding] = "gzip" }
        return response
    }
}
