import JSON
import RegistryStore

/// A streaming parser for Kubernetes list responses. Items are parsed one at a time, so no page is buffered whole.
struct KubernetesListParser: Sendable {
    /// The JSON text outside the `items` array.
    private var envelope: [UInt8] = []
    /// The JSON text of the item that is being read.
    private var item: [UInt8] = []
    /// The JSON nesting depth: 1 in the list object, 2 in its `items` array, and more within an item.
    private var depth = 0
    /// Whether the parser is inside a JSON string.
    private var isInString = false
    private var isEscaped = false
    private var isWithinItems = false
    private let kind: KubernetesCache.Kind
    private let rules: KubernetesRules
    /// The objects parsed so far, from all pages.
    private(set) var objects: [KubernetesCache.Object] = []

    /// The maximum size of one object in bytes. etcd stores at most 1.5 MB, but the JSON form may be larger.
    static let maxObjectBytes = 16 << 20
    private static let itemsName = Array("\"items\":".utf8)

    init(_ kind: KubernetesCache.Kind, _ rules: KubernetesRules) {
        self.kind = kind
        self.rules = rules
    }

    /// Parses the next chunk of a page.
    mutating func feed(_ chunk: [UInt8]) throws(JSONError) {
        var start = 0
        for index in chunk.indices {
            let byte = chunk[index]
            if isInString {
                if isEscaped {
                    isEscaped = false
                } else if byte == UInt8(ascii: "\\") {
                    isEscaped = true
                } else if byte == UInt8(ascii: "\"") {
                    isInString = false
                }
                continue
            }
            switch byte {
            case UInt8(ascii: "\""): isInString = true
            case UInt8(ascii: "{"), UInt8(ascii: "["):
                depth += 1
                guard depth == 2, byte == UInt8(ascii: "[") else { continue }
                append(chunk[start...index])
                start = index + 1
                isWithinItems = endsWithItemsName
            case UInt8(ascii: "}"), UInt8(ascii: "]"):
                depth -= 1
                guard isWithinItems, depth <= 2 else { continue }
                if depth == 2 {
                    append(chunk[start...index])
                    start = index + 1
                    try parseItem()
                } else {
                    // The end of the `items` array.
                    start = index
                    item = []
                    isWithinItems = false
                }
            default: continue
            }
        }
        append(chunk[start...])
        guard item.count <= Self.maxObjectBytes, envelope.count <= Self.maxObjectBytes else {
            throw JSONError(offset: item.count, expected: "an object of at most \(Self.maxObjectBytes) bytes")
        }
    }

    private mutating func append(_ bytes: ArraySlice<UInt8>) {
        if isWithinItems { item += bytes } else { envelope += bytes }
    }

    /// Whether the array that has just begun is that of the items.
    private var endsWithItemsName: Bool {
        // Ignore whitespace, of which up to 16 bytes may surround the colon.
        let end = envelope.dropLast().suffix(Self.itemsName.count + 16).filter { $0 > 0x20 }
        return end.suffix(Self.itemsName.count).elementsEqual(Self.itemsName)
    }

    private mutating func parseItem() throws(JSONError) {
        defer { item.removeAll(keepingCapacity: true) }
        let text = Array(item.drop { $0 <= 0x20 || $0 == UInt8(ascii: ",") })
        objects.append(rules.object(try KubernetesObject(parsing: text), kind))
    }

    /// Finishes a page. Returns the list's resource version and the `continue` token, which is empty on the last page.
    mutating func endPage() throws(JSONError) -> (version: String, next: String) {
        let text = envelope
        (envelope, item, depth, isInString, isWithinItems) = ([], [], 0, false, false)
        let list = try KubernetesObject(parsing: text)
        // An unrelated response from a proxy must not be mistaken for a cluster without services.
        guard list.hasItems || kind != .endpoints else {
            throw JSONError(offset: text.count, expected: "a list with an items field")
        }
        return (list.metadata.version, list.metadata.next)
    }
}

/// One event of a Kubernetes watch.
enum KubernetesWatchEvent: Sendable {
    case changed(KubernetesCache.Object, version: String)
    case deleted(KubernetesCache.Object, version: String)
    /// Nothing has happened up to this version.
    case bookmark(version: String)
    /// 410 Gone: the requested resource version is too old.
    case expired
    case failure(code: Int, message: String)

    init(parsing line: [UInt8], _ kind: KubernetesCache.Kind, _ rules: KubernetesRules) throws(JSONError) {
        var reader = JSONReader(line)
        var type = ""
        var object: KubernetesObject?
        try reader.readObject { (name, reader) throws(JSONError) in
            switch name {
            case "type": type = try reader.text()
            case "object": object = try KubernetesObject(&reader)
            default: try reader.skipValue()
            }
        }
        try reader.finish()
        guard let object else { throw JSONError(offset: line.count, expected: "a Kubernetes object") }
        let version = object.metadata.version
        switch type {
        case "ADDED", "MODIFIED": self = .changed(rules.object(object, kind), version: version)
        case "DELETED": self = .deleted(rules.object(object, kind), version: version)
        case "BOOKMARK": self = .bookmark(version: version)
        case "ERROR" where object.code == 410: self = .expired
        case "ERROR": self = .failure(code: object.code, message: object.message)
        default: throw JSONError(offset: 0, expected: "ADDED, MODIFIED, DELETED, BOOKMARK or ERROR")
        }
    }
}

/// Parsers for the API server's error and API group responses.
enum KubernetesResponse {
    /// Returns the message of a Status response; empty if there is none.
    static func message(_ text: [UInt8]) -> String { (try? KubernetesObject(parsing: text))?.message ?? "" }

    /// Returns the versions of an API group, such as `v1` and `v1beta1`.
    static func versions(ofGroup text: [UInt8]) -> [String] {
        let group = try? JSONValue.parse(text)
        return group?.member("versions")?.arrayValue?.compactMap { $0.member("version")?.stringValue } ?? []
    }
}
