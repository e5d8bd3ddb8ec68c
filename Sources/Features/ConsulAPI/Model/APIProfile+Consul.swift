import Basics
import JSON
package import RegistryStore

extension APIProfile {
    /// The API indexes each service, node, check and session, and holds a decoded copy of the last three.
    package static var consul: APIProfile {
        var profile = APIProfile(origin: ServiceRecord.origin) { extra in 150 + requestBytes(ofChecksIn: extra) }
        profile.recordKind = .consul
        profile.recordBytes = { value in 300 + value.count + requestBytes(ofChecksIn: value) }
        profile.recordHealth = health(ofRecord:value:)
        profile.releasePrefix = LockDelay.keyStart
        profile.heartbeatPrefix = CheckHeartbeat.keyStart
        return profile
    }

    /// Returns the results of a node's own checks.
    @Sendable private static func health(ofRecord key: [UInt8], value: [UInt8]) -> InstanceHealth? {
        guard key.starts(with: NodeRecord.keyStart), let fields = JSONSlice(value)?.fields,
            let node = NodeRecord(stored: fields)
        else { return nil }
        let results: [CheckResult] = node.checks.map {
            CheckResult(id: $0.id, type: $0.resultType, state: $0.state, output: $0.output, since: 0)
        }
        return InstanceHealth(results: results, node: node.name)
    }

    /// Records up to this size have no more headers than the store allows for with each probe.
    private static let smallRecordBytes: Int = 2_048
    /// A decoded header, in an array that was built by appending.
    private static let headerBytes: Int = 64

    /// The decoded headers and bodies of the HTTP checks in a service or node, estimated from its JSON text.
    private static func requestBytes(ofChecksIn text: [UInt8]) -> Int {
        guard text.count > smallRecordBytes, text.contains(text: #""HTTP":"#) else { return 0 }
        // A quote inside a string follows a backslash, so this counts only the start of strings.
        let strings = (1..<text.count).count { text[$0] == UInt8(ascii: "\"") && text[$0 - 1] == UInt8(ascii: ",") }
        return text.count + strings * headerBytes
    }
}
