/// The health of an instance: the results of its checks, and its drain.
public struct ServiceHealth: Hashable, Sendable {
    /// The state of an instance or a check. Servers may report values other than the predefined ones.
    public struct State: RawRepresentable, Hashable, Sendable {
        /// The state as it appears in JSON.
        public let rawValue: String

        /// Creates a state from any string.
        public init(rawValue: String) { self.rawValue = rawValue }

        /// Every check passes.
        public static let passing = State(rawValue: "passing")
        /// A check reports a problem, but the instance still receives traffic.
        public static let warning = State(rawValue: "warning")
        /// A check fails or has not passed yet.
        public static let critical = State(rawValue: "critical")
        /// The instance is drained.
        public static let maintenance = State(rawValue: "maintenance")

        /// Whether an instance in this state should receive traffic.
        public var isHealthy: Bool { self == .passing || self == .warning }
    }

    /// The result of one check, as of its last change of state.
    public struct Check: Hashable, Identifiable, Sendable {
        /// The check's ID.
        public let id: String
        /// How the instance is checked.
        public let kind: InstanceCheck.Kind
        /// The check's state.
        public let state: State
        /// The output of the probe or report that caused the state. It comes from the instance, so escape it for
        /// display.
        public let output: String
        /// When the state began, in RFC 3339 format.
        public let since: String?
    }

    /// `maintenance` while the instance is drained, and otherwise the worst state among its checks.
    public let state: State
    /// Why the state is not `passing`, or empty if it is.
    public let reason: String
    /// When the state began, in RFC 3339 format.
    public let since: String?
    /// The result of each check.
    public let checks: [Check]
    /// The node that runs the checks.
    public let node: String?
    /// The node that received the registration, while the checks have moved to another one.
    public let home: String?
    /// Why the checks last moved, if they are not on their ``home`` and the reason is known.
    public let moveReason: String?
    /// The drain that applies to the instance. Its own drain takes precedence over its host's.
    public let drain: ServiceDrain?

    /// Reads the `health` of an instance. Returns nil if there are no checks and no drain.
    init?(_ json: JSONValue, of instance: String) {
        guard let state = json.member("state")?.stringValue else { return nil }
        self.state = State(rawValue: state)
        reason = json.text("reason")
        since = json.member("since")?.stringValue
        node = json.member("node")?.stringValue
        home = json.member("home")?.stringValue
        moveReason = json.member("move_reason")?.stringValue
        drain = json.member("drain").flatMap { ServiceDrain($0, of: instance) }
        checks = json.elements("checks").map { check in
            return Check(
                id: check.text("id"), kind: InstanceCheck.Kind(rawValue: check.text("type")),
                state: State(rawValue: check.text("state")), output: check.text("output"),
                since: check.member("since")?.stringValue)
        }
        if checks.isEmpty, drain == nil, self.state == .passing { return nil }
    }
}
