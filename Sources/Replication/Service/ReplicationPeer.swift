package import Memberlist

/// The member tags that replicating nodes advertise.
package enum ReplicationTags {
    /// The frame versions that this build can read.
    package static let versions = Frame.version...Frame.version

    /// Returns the tags that identify a member as a replication peer: its role, the frame versions that it reads (`rd`)
    /// and its origin in hexadecimal (`o`).
    ///
    /// - Parameter origin: The origin ID of this process's operations.
    package static func tags(origin: UInt64) -> [String: String] {
        [
            "role": "regdns", "rd": "\(versions.lowerBound)-\(versions.upperBound)",
            "o": String(origin, radix: 16),
        ]
    }

    /// Returns whether a member's tags advertise a compatible version of this protocol.
    package static func isPeer(_ member: Member) -> Bool {
        guard let tags = MemberTags.decode(member.meta), tags["role"] == "regdns", let range = tags["rd"] else {
            return false
        }
        let bounds = range.split(separator: "-").compactMap { UInt8($0) }
        guard bounds.count == 2, bounds[0] <= bounds[1] else { return false }
        return (bounds[0]...bounds[1]).overlaps(versions)
    }
}
