import Basics
import CommandSupport
import Files
import JSON
import ServerRuntime
import Settings

/// What `regdns init` and `regdns join` print: what they wrote, and how to start the node.
struct SetupReport {
    enum Outcome {
        case initialized
        case joined(Admission)
        case unchanged
        /// The node had been set up, but lacked its `client.yaml`.
        case repaired
    }

    let layout: NodeLayout
    let settings: [String: String]
    let outcome: Outcome

    func print(_ format: OutputFormat, warnings: [String]) {
        for warning in warnings + ownWarnings {
            StandardStreams.printError(PlainText.oneLine("regdns: warning: \(warning)"))
        }
        let isChanged: Bool = if case .unchanged = outcome { false } else { true }
        format.print(
            lines,
            json: [
                "changed": .bool(isChanged), "node": .string(node), "config": .string(layout.configuration),
                "client_config": .string(layout.clientFile), "start": .string(startCommand),
            ])
    }

    private var node: String { settings["node"] ?? ProcessEnvironment.hostName }

    private var lines: [String] {
        var lines: [String] =
            switch outcome {
            case .initialized: ["Set up \(node) as the first node of a cluster, in \(layout.directory)."]
            case .joined(let admission): ["Set up \(node) to join \(admission.issuer), in \(layout.directory)."]
            case .unchanged: ["\(node) is already set up in \(layout.directory), so nothing was changed."]
            case .repaired: ["\(node) is already set up in \(layout.directory), so only client.yaml was written."]
            }
        let listeners: [(name: String, title: String)] = [
            ("dns", "DNS"), ("http", "HTTPS"), ("gossip", "Gossip"), ("etcd", "etcd API"),
        ]
        for (name, title) in listeners {
            guard let text = settings[name] else { continue }
            lines.append(
                "  \(title)\(String(repeating: " ", count: 10 - title.count))\(text.replacing(",", with: ", "))")
        }
        if case .joined(let admission) = outcome {
            let omitted: [String] = admission.omittedSettings.filter { settings[$0] == nil || settings[$0] == "off" }
            if !omitted.isEmpty {
                lines.append(
                    "These settings of \(admission.issuer) were not copied: \(omitted.joined(separator: ", ")).")
            }
        }
        lines += ["", "Start the node with:", "  \(startCommand)"]
        if ClientFile.location(ProcessEnvironment.environment).map(SettingPath.absolute) != layout.clientFile {
            lines += [
                "Point the CLI at it with:",
                "  export \(ClientVariables.clientConfig)=\(ShellWord.quoted(layout.clientFile))",
            ]
        }
        if case .initialized = outcome, obstacleToInviting == nil {
            lines += ["Then invite each further machine with:", "  \(layout.isService ? "sudo " : "")regdns invite"]
        }
        return lines
    }

    private var startCommand: String {
        layout.owner == nil
            ? "regdns serve --config \(ShellWord.quoted(layout.configuration))" : "sudo systemctl restart regdns"
    }

    private var obstacleToInviting: String? {
        if settings["tls-ca"] == nil { return "without --tls-ca" }
        if settings["auth"] == "none" { return "with --auth none" }
        return ["http", "gossip"].first { settings[$0] == "off" }.map { "with --\($0) off" }
    }

    private var ownWarnings: [String] {
        var warnings: [String] = []
        if case .initialized = outcome, let obstacleToInviting {
            warnings.append("\(obstacleToInviting), this node cannot invite others")
        }
        if settings["gossip"]?.hasPrefix("127.0.0.1:") == true {
            warnings.append("the node's address is 127.0.0.1, which other machines cannot reach")
        }
        for unit in ["regdns.socket", "regdns-http.socket", "regdns-etcd.socket"]
        where layout.isService && FileStatus("/etc/systemd/system/sockets.target.wants/" + unit) != nil {
            warnings.append("\(unit) overrides a listener in regdns.yaml; run 'systemctl disable --now \(unit)'")
        }
        return warnings
    }
}
