import HTTPServer
import JSON
import RegistryStore

/// Where an instance runs, which for some places tells its id.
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
        // Clients in Java find the class by this, and know two.
        let amazon = "com.netflix.appinfo.AmazonInfo"
        let others = "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo"
        var members: [(String, JSONValue)] = [
            (InstanceFields.className, .string(name == "Amazon" ? amazon : others)), ("name", .string(name)),
        ]
        if let metadata { members.append(("metadata", .object(metadata))) }
        return .object(members)
    }

    /// The id of an instance that names none; nil: its host's name is it.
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
