import HTTPServer
import JSON
import RegistryStore

/// An instance's `dataCenterInfo`. For some clouds it provides the default instance ID.
struct DataCenter {
    private let name: String
    private let metadata: [(String, JSONValue)]?

    init(_ reader: FieldReader) throws(APIError) {
        let info = try reader.object("dataCenterInfo")
        let name = try info?.text("name") ?? ""
        self.name = name.isEmpty ? "MyOwn" : name
        metadata = try info?.map("metadata")
    }

    var json: JSONValue {
        // Java clients select the class by this field and know only these two.
        let amazon = "com.netflix.appinfo.AmazonInfo"
        let others = "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo"
        var fields: [(String, JSONValue)] = [
            (InstanceFields.className, .string(name == "Amazon" ? amazon : others)), ("name", .string(name)),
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
