import JSON
import RegistryStore

/// The key of a request or a reply in a tenant's health namespace: `confirm/<writer>/<runner>/<slot>`.
///
/// Each key has one writer. Slots are reused, so that the number of tombstones stays small.
struct ConfirmationKey: Hashable {
    let namespace: Namespace
    var writer: String
    let runner: String
    let slot: Int

    private static let prefix = Array("confirm/".utf8)
    private static let separator = UInt8(ascii: "/")

    var isRequest: Bool { writer == runner }

    var entryKey: EntryKey {
        let parts = [writer, runner, "\(slot)"].map { KeyLayout.definitionKey(of: $0) }
        return EntryKey(namespace, Self.prefix + parts.joined(separator: [Self.separator]))
    }

    /// Returns the key that `node` writes for the same request.
    func written(by node: String) -> ConfirmationKey {
        ConfirmationKey(namespace: namespace, writer: node, runner: runner, slot: slot)
    }
}

extension ConfirmationKey {
    /// Returns nil for any other key.
    init?(_ key: EntryKey) {
        guard key.key.starts(with: Self.prefix) else { return nil }
        let parts = key.key.dropFirst(Self.prefix.count).split(separator: Self.separator).map { KeyLayout.decode($0) }
        guard parts.count == 3, let slot = Int(parts[2]) else { return nil }
        self.init(namespace: key.namespace, writer: parts[0], runner: parts[1], slot: slot)
        guard entryKey == key else { return nil }
    }
}

/// Asks other nodes, the *witnesses*, to probe instances that do not respond to the runner. It never changes once it is
/// written.
struct ConfirmationRequest: Equatable {
    /// Distinguishes the request from earlier ones in its slot.
    let serial: Int64
    let witnesses: [String]
    var instances: [String] = []

    var value: [UInt8] {
        JSONValue.object([
            ("serial", .integer(Int(serial))), ("witnesses", .array(witnesses.map(JSONValue.string))),
            ("instances", .array(instances.map(JSONValue.string))),
        ]).serialized()
    }
}

extension ConfirmationRequest {
    /// Returns nil if the value is malformed.
    init?(_ value: [UInt8]) {
        guard let json = try? JSONValue.parse(value), let serial = json.member("serial")?.int64Value else { return nil }
        self.init(serial: serial, witnesses: json.strings("witnesses"), instances: json.strings("instances"))
    }
}

/// What a witness's latest probes say about one instance.
enum Verdict: Character {
    case pending = "?"
    /// A probe failed, or the witness must not probe the instance.
    case failing = "-"
    case passing = "+"
    /// Each check has passed `fall` times in a row.
    case steady = "*"
}

/// A witness's verdicts, in the order of the request's instances.
struct ConfirmationReply {
    let serial: Int64
    var verdicts: [Verdict]

    var value: [UInt8] {
        let text = String(verdicts.map(\.rawValue))
        return JSONValue.object([("serial", .integer(Int(serial))), ("verdicts", .string(text))]).serialized()
    }
}

extension ConfirmationReply {
    /// Returns nil if the value is malformed.
    init?(_ value: [UInt8]) {
        guard let json = try? JSONValue.parse(value), let serial = json.member("serial")?.int64Value,
            let text = json.member("verdicts")?.stringValue
        else { return nil }
        self.init(serial: serial, verdicts: text.map { Verdict(rawValue: $0) ?? .pending })
    }
}
