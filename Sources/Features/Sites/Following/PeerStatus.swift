import Basics
import JSON

/// The state of the link to one site. Times are in monotonic milliseconds.
struct PeerStatus: Sendable {
    enum State: String, CaseIterable {
        /// There is no copy yet.
        case connecting
        case connected
        /// The only nodes that respond are cut off from their cluster or their store, and one of them is followed.
        case degraded
        /// The copy receives no changes, or receives them late.
        case stale
        /// The copy is too old to be a failover target.
        case expired
    }

    let site: String
    let maxBytes: Int
    /// When the last commit was written, or else the start.
    var contactAt: Int64
    /// The same for a node that was not isolated. Nil if the copy has expired since.
    var inSyncAt: Int64?
    /// The node that is being followed.
    var url: String?
    /// The node whose snapshot is being received.
    var loadingURL: String?
    var isIsolated: Bool = false
    /// Whether the last commit of that node is too old.
    var isBehind: Bool = false
    var isExpired: Bool = false
    /// Why each URL has failed since a healthy node was followed, by its position.
    var problems: [Int: String] = [:]
    var instances: Int = 0
    var bytes: Int = 0
    var omittedServices: [String] = []
    var connections: Int = 0

    var state: State {
        if isCurrent { return isIsolated ? .degraded : .connected }
        return connections == 0 ? .connecting : isExpired ? .expired : .stale
    }

    var isCurrent: Bool { url != nil && !isBehind }

    /// Updates what depends on the age of the copy.
    mutating func age(to now: Int64, maxStale: Duration) {
        let age: Duration = .milliseconds(now - contactAt)
        isBehind = age > ExportMessage.maxDelay
        isExpired = !isCurrent && age >= maxStale
        if isExpired { inSyncAt = nil }
    }

    /// Returns for how long a node may have been isolated without having older data than the copy.
    func maxIsolation(now: Int64) -> Int64 {
        inSyncAt.map { max(0, now - $0) + ExportMessage.maxDelay.wholeMilliseconds } ?? .max
    }

    var problem: String? {
        let cause: String? =
            loadingURL.map { "\($0) is sending a new copy" } ?? url.map { "the changes from \($0) arrive late" }
        let delay: String? = isBehind ? cause : nil
        let all: [String] =
            problems.sorted { $0.key < $1.key }.map(\.value) + [delay, memoryProblem].compactMap(\.self)
        return all.isEmpty ? nil : all.joined(separator: "; ")
    }

    var memoryProblem: String? {
        guard !omittedServices.isEmpty else { return nil }
        let names: [String] = omittedServices.prefix(3).map { PlainText.quoted($0) }
        let more: String = omittedServices.count > names.count ? " and \(omittedServices.count - names.count) more" : ""
        return "the copy lacks \(names.joined(separator: ", "))\(more), because the site "
            + CopyBuilder.overLimitText(maxBytes)
    }

    /// An element of `peer_sites` in `/api/v1/status`.
    func json(now: Int64, failedOver services: [String]) -> JSONValue {
        .written { json in
            json.beginObject()
            json.member("site", site)
            json.member("state", state.rawValue)
            if let url { json.member("url", url) }
            if state != .connecting { json.member("lag_ms", max(0, now - contactAt)) }
            json.member("instances", Int64(instances))
            json.member("failed_over", services)
            if let problem { json.member("problem", problem) }
            json.endObject()
        }
    }
}
