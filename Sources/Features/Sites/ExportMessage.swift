import Basics
import JSON

/// One line of the stream between two sites.
enum ExportMessage: Equatable, Sendable {
    /// The following instances replace all earlier ones.
    case snapshot(site: String)
    case put(ExportedInstance)
    case remove(ExportedInstance.Key)
    /// The preceding messages take effect together. It also shows that an idle stream is alive.
    /// It has the milliseconds from the start of the stream until their data was read.
    case commit(elapsed: Int64?)

    static let path: String = "/api/v1/site/exports"
    /// The query parameter with which a follower accepts a node that was recently cut off from its cluster or store.
    static let maxIsolation: String = "max_isolation_ms"
    /// The longest time between two commits.
    static let commitInterval: Duration = .seconds(1)
    /// A node whose last commit is this old is frozen, cut off, or behind a link that is too slow.
    static let maxDelay: Duration = commitInterval * 3
    static let maxBytes: Int = 1 << 20

    /// Returns nil for a type that a later release has added.
    init?(line: [UInt8]) throws(LinkError) {
        var invalid: LinkError {
            LinkError("sent an invalid message: \(PlainText.quoted(String(decoding: line.prefix(80), as: UTF8.self)))")
        }
        guard let json = try? JSONValue.parse(line) else { throw invalid }
        let key = ExportedInstance.Key(service: json.text("service"), id: json.text("id"))
        switch json.text("type") {
        case "snapshot": self = .snapshot(site: json.text("site"))
        case "commit":
            // The range is limited, so that sums of times cannot overflow.
            self = .commit(elapsed: json.member("elapsed_ms")?.int64Value.map { min(max(0, $0), 1 << 48) })
        case "put" where !key.service.isEmpty && !key.id.isEmpty:
            guard let instance = ExportedInstance(key, json) else { throw invalid }
            self = .put(instance)
        case "remove" where !key.service.isEmpty && !key.id.isEmpty: self = .remove(key)
        case "put", "remove", "": throw invalid
        default: return nil
        }
    }

    /// Returns the line to send. One above `maxBytes` would end the stream for all services, so its instance loses
    /// its text and details. If that is not enough, the instance is withdrawn.
    func fittedLine() -> (bytes: [UInt8], isReduced: Bool) {
        let whole: [UInt8] = line
        guard whole.count > Self.maxBytes else { return (whole, false) }
        guard case .put(var instance) = self else { return ([], true) }
        instance.text = ""
        var forms: [ExportMessage] = [.put(instance)]
        instance.details = nil
        forms += [.put(instance), .remove(instance.key)]
        return (forms.lazy.map(\.line).first { $0.count <= Self.maxBytes } ?? [], true)
    }

    var line: [UInt8] {
        var json = JSONWriter()
        func begin(_ type: String, _ key: ExportedInstance.Key? = nil) {
            json.beginObject()
            json.member("type", type)
            guard let key else { return }
            json.member("service", key.service)
            json.member("id", key.id)
        }
        switch self {
        case .snapshot(let site):
            begin("snapshot")
            json.member("site", site)
        case .put(let instance):
            begin("put", instance.key)
            instance.write(into: &json)
        case .remove(let key): begin("remove", key)
        case .commit(let elapsed):
            begin("commit")
            if let elapsed { json.member("elapsed_ms", elapsed) }
        }
        json.endObject()
        json.endLine()
        return json.takeBytes()
    }
}

/// Why a stream from another site has ended.
struct LinkError: Error, Equatable {
    /// Completes a sentence that starts with the server's URL.
    let why: String
    /// Whether the exports do not fit in memory, so that the site's other nodes would fail too.
    var isOverLimit: Bool = false
    /// Whether the node responded with 503, as an isolated one does.
    var isUnavailable: Bool = false

    init(_ why: String) { self.why = why }
}
