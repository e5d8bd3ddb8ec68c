package import JSON
import RegistryStore

/// A list of Kubernetes' API while it comes: its items are read one by one, so that no page is held whole.
package struct ClusterList: Sendable {
    /// What the text has besides its items.
    private var frame: [UInt8] = []
    private var item: [UInt8] = []
    private var depth = 0
    private var isWithinText = false
    private var isEscaped = false
    private var isWithinItems = false
    private let kind: ClusterPicture.Kind
    private let rules: KubernetesRules
    /// What was read so far, of all pages.
    package private(set) var objects: [ClusterPicture.Object] = []

    /// Octets of one object. etcd keeps 1.5 MB at most, which may be longer as text.
    package static let objectMax = 16 << 20
    private static let itemsName = Array("\"items\":".utf8)

    package init(_ kind: ClusterPicture.Kind, _ rules: KubernetesRules) {
        self.kind = kind
        self.rules = rules
    }

    /// Takes a piece of a page.
    package mutating func feed(_ piece: [UInt8]) throws(JSONError) {
        var start = 0
        for place in piece.indices {
            let octet = piece[place]
            if isWithinText {
                if isEscaped {
                    isEscaped = false
                } else if octet == UInt8(ascii: "\\") {
                    isEscaped = true
                } else if octet == UInt8(ascii: "\"") {
                    isWithinText = false
                }
                continue
            }
            switch octet {
            case UInt8(ascii: "\""): isWithinText = true
            case UInt8(ascii: "{"), UInt8(ascii: "["):
                depth += 1
                guard depth == 2, octet == UInt8(ascii: "[") else { continue }
                keep(piece[start...place])
                start = place + 1
                isWithinItems = endsWithItemsName
            case UInt8(ascii: "}"), UInt8(ascii: "]"):
                depth -= 1
                guard isWithinItems, depth <= 2 else { continue }
                if depth == 2 {
                    keep(piece[start...place])
                    start = place + 1
                    try takeItem()
                } else {
                    // What stands after the last item.
                    start = place
                    item = []
                    isWithinItems = false
                }
            default: continue
            }
        }
        keep(piece[start...])
        guard item.count <= Self.objectMax, frame.count <= Self.objectMax else {
            throw JSONError(offset: item.count, expected: "an object of at most \(Self.objectMax) bytes")
        }
    }

    private mutating func keep(_ octets: ArraySlice<UInt8>) {
        if isWithinItems { item += octets } else { frame += octets }
    }

    /// Whether the array that has just begun is that of the items.
    private var endsWithItemsName: Bool {
        let end = frame.dropLast().suffix(Self.itemsName.count + 16).filter { $0 > 0x20 }
        return end.suffix(Self.itemsName.count).elementsEqual(Self.itemsName)
    }

    private mutating func takeItem() throws(JSONError) {
        defer { item.removeAll(keepingCapacity: true) }
        let text = Array(item.drop { $0 <= 0x20 || $0 == UInt8(ascii: ",") })
        objects.append(rules.object(try ClusterObject(parsing: text), kind))
    }

    /// The page is over. Returns the version of the whole list, which its first page has, and where it goes on; empty:
    /// nowhere.
    package mutating func endPage() throws(JSONError) -> (version: String, next: String) {
        let text = frame
        (frame, item, depth, isWithinText, isWithinItems) = ([], [], 0, false, false)
        let list = try ClusterObject(parsing: text)
        // Whatever else a proxy says instead must not be taken for a cluster without services.
        guard list.hasItems || kind != .endpoints else {
            throw JSONError(offset: text.count, expected: "a list with an items field")
        }
        return (list.metadata.version, list.metadata.next)
    }
}

/// A line of a watch.
package enum ClusterNews: Sendable {
    case changed(ClusterPicture.Object, version: String)
    case deleted(ClusterPicture.Object, version: String)
    /// Nothing has happened up to this version.
    case bookmark(version: String)
    /// The server does not go on: it has forgotten what came after the version that was asked for.
    case forgotten
    case failure(code: Int, message: String)

    package init(parsing line: [UInt8], _ kind: ClusterPicture.Kind, _ rules: KubernetesRules) throws(JSONError) {
        var reader = JSONReader(line)
        var type = ""
        var object: ClusterObject?
        try reader.readObject { (name, reader) throws(JSONError) in
            switch name {
            case "type": type = try reader.text()
            case "object": object = try ClusterObject(&reader)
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
        case "ERROR" where object.code == 410: self = .forgotten
        case "ERROR": self = .failure(code: object.code, message: object.message)
        default: throw JSONError(offset: 0, expected: "ADDED, MODIFIED, DELETED, BOOKMARK or ERROR")
        }
    }
}

/// What the server says of a request that it refuses, and of the versions that it has of a group of its API.
package enum ClusterAnswer {
    /// The reason in its words; empty without any.
    package static func message(_ text: [UInt8]) -> String { (try? ClusterObject(parsing: text))?.message ?? "" }

    /// As `v1`, `v1beta1`.
    package static func versions(ofGroup text: [UInt8]) -> [String] {
        let group = try? JSONValue.parse(text)
        return group?.member("versions")?.arrayValue?.compactMap { $0.member("version")?.stringValue } ?? []
    }
}
