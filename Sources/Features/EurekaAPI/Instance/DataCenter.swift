import HTTPServer
import JSON
import RegistryStore

/// An instance's `dataCenterInfo`. For some clouds it provides the default instance ID.
struct DataCenter {
    private let name: String
    private let metadata: [(String, JSONValue)]?

    init(_ reader: JSONMembers) throws(APIError) {
        let info = try reader.unwrappedObject("dataCenterInfo")
        let name = try info?.text("name") ?? ""
        self.name = name.isEmpty ? "MyOwn" : name
        metadata = try info?.map("metadata")
    }

    /// Writes a stored `dataCenterInfo` as Java clients can read it: with one of three names, and metadata only for
    /// Amazon, as strings. Anything else would make them reject the whole list.
    static func write(forJavaClients stored: JSONSlice?, into writer: inout DocumentWriter) {
        let fields: JSONSlice.Fields = stored?.fields ?? JSONSlice.Fields()
        let given: String = fields.member("name")?.stringValue ?? "MyOwn"
        let name: String =
            given == "MyOwn" ? given : ["Amazon", "Netflix"].first { $0.lowercased() == given.lowercased() } ?? "MyOwn"
        writer.beginObject("dataCenterInfo", class: className(of: name))
        writer.member("name", name)
        if name == "Amazon", let metadata: JSONSlice = fields.member("metadata"), metadata.isObject {
            writer.member("metadata", strings: metadata.fields)
        }
        writer.end("dataCenterInfo")
    }

    /// Java clients select the class by this name and know only these two.
    private static func className(of name: String) -> String {
        name == "Amazon" ? "com.netflix.appinfo.AmazonInfo" : "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo"
    }

    var json: JSONValue {
        var fields: [(String, JSONValue)] = [
            (InstanceFields.className, .string(Self.className(of: name))), ("name", .string(name)),
        ]
        if let metadata { fields.append(("metadata", .object(metadata))) }
        return .object(fields)
    }

    /// The ID for an instance without `instanceId`; nil if its host name is used.
    var instanceID: String? {
        get throws(APIError) {
            let key: String
            switch name.lowercased() {
            case "amazon": key = "instance-id"
            case "softlayer": key = "getId"
            case "myown", "netflix": return nil
            default:
                throw EurekaInstance.failed.with(
                    detail: "instanceId: missing, and it cannot be derived for the data center \"\(name)\"")
            }
            let id = metadata?.last { $0.0 == key }.map { InstanceXML.text(of: $0.1) } ?? ""
            return id.isEmpty ? nil : id
        }
    }
}
