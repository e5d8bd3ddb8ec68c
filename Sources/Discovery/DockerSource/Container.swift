import Basics
import JSON
import RegistryStore

/// The fields of Docker's `GET /containers/{id}/json` that determine a container's registrations.
struct Container: Hashable, Sendable {
    /// The host address and port at which a container port is published.
    struct Binding: Hashable, Sendable {
        let address: String
        /// Empty when the port is not published.
        let port: String

        static let none = Binding(address: "", port: "")
    }

    let id: String
    /// The name without Docker's leading slash.
    let name: String
    let image: String
    /// The `NAME=VALUE` variables in their original order.
    let environment: [String]
    let labels: [String: String]
    /// The comma-separated tags for all containers, with the template expanded for this one.
    let commonTags: String
    /// Why the tag template failed for this container, if it did.
    let tagProblem: String?
    /// The exposed ports, such as `80/tcp`, whether published or not.
    let exposedPorts: [String]
    /// The first binding of each port in `NetworkSettings.Ports`.
    let bindings: [String: Binding]
    /// `default`, `bridge`, `host`, `none`, the name of a network, or `container:` and an id.
    let networkMode: String
    /// The address in the default bridge network; empty if it is not attached.
    let bridgeAddress: String
    /// Addresses by network.
    let networkAddresses: [String: String]

    /// True for a paused container. False while it is restarting, since it has no ports then.
    let isRunning: Bool
    let isPaused: Bool
    /// The `HEALTHCHECK` status: `healthy`, `unhealthy` or `starting`; empty without a check.
    let health: String
    /// The interval of its `HEALTHCHECK`; nil without one.
    let healthCheckInterval: Duration?
    let exitCode: Int64
    /// When it last exited, in Unix milliseconds; nil if it never has.
    let endedAt: Int64?

    /// Returns nil if `json` does not describe a container.
    init?(_ json: JSONValue, tags: TagTemplate = .none) {
        guard let id = json.member("Id")?.stringValue, let name = json.member("Name")?.stringValue, !id.isEmpty,
            let config = json.member("Config"), let network = json.member("NetworkSettings")
        else { return nil }
        self.id = id
        self.name = String(name.drop { $0 == "/" })
        image = config.text("Image")
        environment = config.member("Env")?.arrayValue?.compactMap(\.stringValue) ?? []
        labels = config.fields("Labels").compactMapValues(\.stringValue)
        do throws(TagTemplate.Problem) {
            (commonTags, tagProblem) = (try tags.text(for: json), nil)
        } catch {
            (commonTags, tagProblem) = ("", error.why)
        }
        exposedPorts = config.fields("ExposedPorts").keys.sorted()
        bindings = network.fields("Ports").mapValues { list in
            list.arrayValue?.first.map { Binding(address: $0.text("HostIp"), port: $0.text("HostPort")) } ?? .none
        }
        networkMode = json.member("HostConfig")?.text("NetworkMode") ?? ""
        networkAddresses = network.fields("Networks").mapValues { $0.text("IPAddress") }
        let address = network.text("IPAddress")
        // Newer engines report the address only per network.
        bridgeAddress = address.isEmpty ? networkAddresses["bridge"] ?? "" : address
        let state = json.member("State")
        let isRestarting = state?.member("Restarting")?.boolValue ?? false
        isRunning = state?.member("Running")?.boolValue ?? false && !isRestarting
        isPaused = state?.member("Paused")?.boolValue ?? false
        health = state?.member("Health")?.text("Status") ?? ""
        healthCheckInterval = config.member("Healthcheck").flatMap(Self.interval)
        exitCode = state?.member("ExitCode")?.int64Value ?? 0
        // Docker reports the year 1 for a container that never exited.
        let end = CivilTime.unixMilliseconds(rfc3339: state?.text("FinishedAt") ?? "") ?? 0
        endedAt = end > 0 ? end : nil
    }

    private static func interval(ofHealthCheck check: JSONValue) -> Duration? {
        guard let kind = check.member("Test")?.arrayValue?.first?.stringValue, kind != "NONE" else { return nil }
        let nanoseconds = check.member("Interval")?.int64Value ?? 0
        // 0 selects the engine's default.
        return nanoseconds > 0 ? .nanoseconds(nanoseconds) : .seconds(30)
    }

    /// The address at which other containers reach it.
    var ownAddress: String {
        guard bridgeAddress.isEmpty else { return bridgeAddress }
        return networkAddresses.sorted { $0.key < $1.key }.first { !$0.value.isEmpty }?.value ?? ""
    }

    /// The container whose network this one uses; nil when it has its own.
    var networkOwner: String? {
        networkMode.hasPrefix("container:") ? String(networkMode.dropFirst("container:".count)) : nil
    }

    /// Whether it exited with an error code rather than because of a signal, which gives 128 plus its number.
    var hasFailed: Bool { !isRunning && exitCode != 0 && exitCode & 128 == 0 }
}

extension JSONValue {
    fileprivate func text(_ name: String) -> String { member(name)?.stringValue ?? "" }

    /// Returns the object field `name` as a dictionary with case-sensitive keys.
    fileprivate func fields(_ name: String) -> [String: JSONValue] {
        guard case .object(let fields)? = member(name) else { return [:] }
        return Dictionary(fields.map { ($0.0, $0.1) }) { $1 }
    }
}
