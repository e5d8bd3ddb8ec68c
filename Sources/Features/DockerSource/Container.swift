import Basics
import JSON
import RegistryStore

/// The fields of Docker's `GET /containers/{id}/json` that determine a container's registrations.
struct Container: Hashable, Sendable {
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
    let network: ContainerNetwork
    /// Whether it is the infra container of a Podman pod, which only holds the pod's network stack.
    let isPodInfra: Bool

    /// True for a paused container. False while it is restarting, since it has no ports then.
    let isRunning: Bool
    let isPaused: Bool
    /// The `HEALTHCHECK` status: `healthy`, `unhealthy` or `starting`. Empty without a check, or if the engine may
    /// never run it.
    let health: String
    /// The interval of its `HEALTHCHECK`; nil without one.
    let healthCheckInterval: Duration?
    /// The time of its last start, as the engine formats it.
    let startedAt: String
    let exitCode: Int64
    /// When it last exited, in Unix milliseconds; nil if it never has.
    let endedAt: Int64?

    /// Returns nil if `json` does not describe a container.
    init?(_ json: JSONValue, tags: TagTemplate = .none, isFromPodman: Bool = false) {
        guard let id = json.member("Id")?.stringValue, let name = json.member("Name")?.stringValue, !id.isEmpty,
            let config = json.member("Config"), let networkSettings = json.member("NetworkSettings")
        else { return nil }
        self.id = id
        self.name = String(name.drop { $0 == "/" })
        image = config.text("Image")
        environment = config.strings("Env")
        labels = config.fields("Labels").compactMapValues(\.stringValue)
        do throws(TagTemplate.Problem) {
            (commonTags, tagProblem) = (try tags.text(for: json), nil)
        } catch {
            (commonTags, tagProblem) = ("", error.why)
        }
        exposedPorts = config.fields("ExposedPorts").keys.sorted()
        let networkMode = json.member("HostConfig")?.text("NetworkMode") ?? ""
        network = ContainerNetwork(mode: networkMode, settings: networkSettings)
        // The Docker-compatible API has no field for this. Older versions of Podman build an image for the purpose.
        let onlyPauses = json.text("Path") == "/catatonit" && json.member("Args") == .array([.string("-P")])
        isPodInfra = onlyPauses || image.hasPrefix("localhost/podman-pause:")
        let state = json.member("State")
        let isRestarting = state?.member("Restarting")?.boolValue ?? false
        isRunning = state?.member("Running")?.boolValue ?? false && !isRestarting
        isPaused = state?.member("Paused")?.boolValue ?? false
        health = state.map { Self.health(in: $0, isFromPodman: isFromPodman) } ?? ""
        healthCheckInterval = config.member("Healthcheck").flatMap(Self.interval)
        startedAt = state?.text("StartedAt") ?? ""
        exitCode = state?.member("ExitCode")?.int64Value ?? 0
        // Docker reports the year 1 for a container that never exited.
        let end = CivilTime.unixMilliseconds(rfc3339: state?.text("FinishedAt") ?? "") ?? 0
        endedAt = end > 0 ? end : nil
    }

    /// Podman runs a `HEALTHCHECK` as soon as the container starts, but only with systemd. Without it, the status stays
    /// `starting`.
    private static func health(in state: JSONValue, isFromPodman: Bool) -> String {
        guard let health = state.member("Health") else { return "" }
        let status: String = health.text("Status")
        guard isFromPodman, status == "starting" else { return status }
        func time(_ text: String) -> Int64? { CivilTime.unixMilliseconds(rfc3339: text) }
        // The log also has the runs from before a restart.
        guard let lastRun = health.elements("Log").last else {
            return health.member("FailingStreak")?.int64Value ?? 0 > 0 ? status : ""
        }
        return time(lastRun.text("Start")) ?? .max >= time(state.text("StartedAt")) ?? .min ? status : ""
    }

    private static func interval(ofHealthCheck check: JSONValue) -> Duration? {
        guard let kind = check.member("Test")?.arrayValue?.first?.stringValue, kind != "NONE" else { return nil }
        let nanoseconds = check.member("Interval")?.int64Value ?? 0
        // 0 selects the engine's default.
        return nanoseconds > 0 ? .nanoseconds(nanoseconds) : .seconds(30)
    }

    /// Whether it exited with an error code rather than because of a signal, which gives 128 plus its number.
    var hasFailed: Bool { !isRunning && exitCode != 0 && exitCode & 128 == 0 }
}

extension JSONValue {
    /// Returns the object field `name` as a dictionary with case-sensitive keys.
    func fields(_ name: String) -> [String: JSONValue] {
        guard case .object(let fields)? = member(name) else { return [:] }
        return Dictionary(fields.map { ($0.0, $0.1) }) { $1 }
    }
}
