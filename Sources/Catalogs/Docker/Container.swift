package import JSON
import RegistryStore

/// A container, as far as its registrations follow from it, as a Docker engine describes it
/// (`GET /containers/{id}/json`).
package struct Container: Hashable, Sendable {
    /// Where a port of the container is reached from outside.
    struct Binding: Hashable, Sendable {
        let address: String
        /// Empty when the port is not published.
        let port: String

        static let none = Binding(address: "", port: "")
    }

    package let id: String
    /// Without the slash that engines write before it.
    let name: String
    let image: String
    /// `NAME=VALUE` as it was given, in its order.
    let environment: [String]
    let labels: [String: String]
    /// Tags that all containers get, separated by commas, with what the template makes of this one.
    let commonTags: String
    /// Why there are none, where the template asks for what the container does not have.
    let tagProblem: String?
    /// `80/tcp`: ports that the image or its user names, published or not.
    let exposedPorts: [String]
    /// The first binding of each port that the engine has looked at.
    let bindings: [String: Binding]
    /// `default`, `bridge`, `host`, `none`, the name of a network, or `container:` and an id.
    let networkMode: String
    /// Address in the default network; empty outside of it.
    let bridgeAddress: String
    /// Addresses by network.
    let networkAddresses: [String: String]

    /// Also true for a container that is paused. One between two attempts to start has no ports, and does not run.
    package let isRunning: Bool
    let isPaused: Bool
    /// What its own health check says: `healthy`, `unhealthy`, `starting`; empty without one.
    let health: String
    /// The interval of its `HEALTHCHECK`; nil without one.
    let healthCheckInterval: Duration?
    package let exitCode: Int64
    /// When it ended last, in milliseconds since 1970; nil when it never has.
    package let endedAt: Int64?

    /// Nil when it is no description of a container.
    package init?(_ json: JSONValue, tags: TagTemplate = .none) {
        guard let id = json.member("Id")?.stringValue, let name = json.member("Name")?.stringValue, !id.isEmpty,
            let config = json.member("Config"), let network = json.member("NetworkSettings")
        else { return nil }
        self.id = id
        self.name = String(name.drop { $0 == "/" })
        image = config.text("Image")
        environment = config.member("Env")?.arrayValue?.compactMap(\.stringValue) ?? []
        labels = config.members("Labels").compactMapValues(\.stringValue)
        do throws(TagTemplate.Problem) {
            (commonTags, tagProblem) = (try tags.text(for: json), nil)
        } catch {
            (commonTags, tagProblem) = ("", error.why)
        }
        exposedPorts = config.members("ExposedPorts").keys.sorted()
        bindings = network.members("Ports").mapValues { list in
            list.arrayValue?.first.map { Binding(address: $0.text("HostIp"), port: $0.text("HostPort")) } ?? .none
        }
        networkMode = json.member("HostConfig")?.text("NetworkMode") ?? ""
        networkAddresses = network.members("Networks").mapValues { $0.text("IPAddress") }
        let address = network.text("IPAddress")
        // Newer engines say it of the network alone.
        bridgeAddress = address.isEmpty ? networkAddresses["bridge"] ?? "" : address
        let state = json.member("State")
        let isRestarting = state?.member("Restarting")?.boolValue ?? false
        isRunning = state?.member("Running")?.boolValue ?? false && !isRestarting
        isPaused = state?.member("Paused")?.boolValue ?? false
        health = state?.member("Health")?.text("Status") ?? ""
        healthCheckInterval = config.member("Healthcheck").flatMap(Self.interval)
        exitCode = state?.member("ExitCode")?.int64Value ?? 0
        // Engines write the year 1 for never.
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
    package var networkOwner: String? {
        networkMode.hasPrefix("container:") ? String(networkMode.dropFirst("container:".count)) : nil
    }

    /// Whether it ended by itself and with an error: not stopped, and not ended by a signal.
    package var hasFailed: Bool { !isRunning && exitCode != 0 && exitCode & 128 == 0 }
}

extension JSONValue {
    fileprivate func text(_ name: String) -> String { member(name)?.stringValue ?? "" }

    /// What a member has by names that are free, in which letter case counts.
    fileprivate func members(_ name: String) -> [String: JSONValue] {
        guard case .object(let members)? = member(name) else { return [:] }
        return Dictionary(members.map { ($0.0, $0.1) }) { $1 }
    }
}
