import JSON

/// A streaming parser for Kubernetes list responses. Items are parsed one at a time, so no page is buffered whole.
struct KubernetesListParser<Object: Sendable>: Sendable {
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
    private let decode: KubernetesDecoder<Object>
    /// The objects parsed so far, from all pages.
    private(set) var objects: [Object] = []

    /// The maximum size of one object in bytes. etcd stores at most 1.5 MB, but the JSON form may be larger.
    static var maxObjectBytes: Int { 16 << 20 }

    init(decode: @escaping KubernetesDecoder<Object>) { self.decode = decode }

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
                    // The end of the `items` array. Anything that is not an item stays in it, and fails the page.
                    envelope += item + chunk[start..<index]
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
        func trimmed(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
            text[..<(text.lastIndex { $0 > 0x20 }.map { $0 + 1 } ?? text.startIndex)]
        }
        let beforeArray: ArraySlice<UInt8> = trimmed(envelope.dropLast())
        guard beforeArray.last == UInt8(ascii: ":") else { return false }
        let (beforeColon, name) = (trimmed(beforeArray.dropLast()), "\"items\"".utf8)
        return beforeColon.suffix(name.count).elementsEqual(name)
            && beforeColon.dropLast(name.count).last != UInt8(ascii: "\\")
    }

    private mutating func parseItem() throws(JSONError) {
        defer { item.removeAll(keepingCapacity: true) }
        var reader = JSONReader(Array(item.drop { $0 <= 0x20 || $0 == UInt8(ascii: ",") }))
        let object = try decode(&reader)
        try reader.finish()
        objects.append(object)
    }

    /// Finishes a page. Returns the list's resource version and the `continue` token, which is empty on the last page.
    mutating func endPage(requiringItems: Bool = true) throws(JSONError) -> (version: String, next: String) {
        let text = envelope
        (envelope, item, depth, isInString, isWithinItems) = ([], [], 0, false, false)
        let list = try KubernetesEnvelope(parsing: text)
        // An unrelated response from a proxy must not be mistaken for a cluster without services.
        guard list.hasItems || !requiringItems else {
            throw JSONError(offset: text.count, expected: "a list with an items field")
        }
        guard !list.hasUnreadItems else {
            throw JSONError(offset: text.count, expected: "an array of objects in items")
        }
        return (list.version, list.next)
    }
}

/// The fields that the list and watch protocol needs from an object, a list or a Status response.
private struct KubernetesEnvelope {
    /// The opaque `resourceVersion`.
    var version = ""
    /// The `continue` token of a list that has more pages.
    var next = ""
    var hasItems = false
    /// Whether `items` is neither null nor an empty array, although the list parser has removed the objects from it.
    var hasUnreadItems: Bool = false
    /// The code and message of a Status response.
    var (code, message) = (0, "")

    init(_ reader: inout JSONReader) throws(JSONError) {
        try reader.forEachField { (name, reader) throws(JSONError) in
            switch name {
            case "metadata":
                try reader.forEachField { (name, reader) throws(JSONError) in
                    switch name {
                    case "resourceVersion": version = try reader.text()
                    case "continue": next = try reader.text()
                    default: try reader.skipValue()
                    }
                }
            case "items":
                hasItems = true
                let items: JSONValue = try reader.readValue()
                hasUnreadItems = hasUnreadItems || items != .null && items != .array([])
            case "code": code = try reader.number()
            case "message": message = try reader.text()
            default: try reader.skipValue()
            }
        }
    }

    init(parsing text: [UInt8]) throws(JSONError) {
        var reader = JSONReader(text)
        try self.init(&reader)
        try reader.finish()
    }
}

/// One event of a Kubernetes watch.
enum KubernetesWatchEvent<Object: Sendable>: Sendable {
    case changed(Object, version: String)
    case deleted(Object, version: String)
    /// Nothing has happened up to this version.
    case bookmark(version: String)
    /// 410 Gone: the requested resource version is too old.
    case expired
    case failure(code: Int, message: String)

    init(parsing line: [UInt8], decode: KubernetesDecoder<Object>) throws(JSONError) {
        var reader = JSONReader(line)
        var type = ""
        var found: (envelope: KubernetesEnvelope, start: JSONReader)?
        try reader.readObject { (name, reader) throws(JSONError) in
            switch name {
            case "type": type = try reader.text()
            case "object":
                // The type, which may follow, decides whether this is an object of the resource.
                let start = reader
                found = (try KubernetesEnvelope(&reader), start)
            default: try reader.skipValue()
            }
        }
        try reader.finish()
        guard case (let object, var start)? = found else {
            throw JSONError(offset: line.count, expected: "a Kubernetes object")
        }
        let version = object.version
        switch type {
        case "ADDED", "MODIFIED": self = .changed(try decode(&start), version: version)
        case "DELETED": self = .deleted(try decode(&start), version: version)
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
    static func message(_ text: [UInt8]) -> String { (try? KubernetesEnvelope(parsing: text))?.message ?? "" }

    /// Returns the versions of an API group, such as `v1` and `v1beta1`.
    static func versions(ofGroup text: [UInt8]) -> [String] {
        let group = try? JSONValue.parse(text)
        return group?.member("versions")?.arrayValue?.compactMap { $0.member("version")?.stringValue } ?? []
    }
}
