package import Logging
package import Settings

/// The output format of log lines.
package enum LogFormat: String, Sendable, CaseIterable {
    case text
    case json
    case logstash
}

extension ValueParser where Value == LogFormat {
    package static let logFormat = ValueParser(
        noun: "a log format", example: LogFormat.allCases.map(\.rawValue).joined(separator: ", "),
        read: LogFormat.init(rawValue:))
}

extension ValueParser where Value == Logger.Level {
    package static let logLevel = ValueParser(
        noun: "a log level", example: "trace, debug, info, notice, warning, error or critical"
    ) { text in
        switch text.lowercased() {
        case "warn": .warning
        // Amalgam8 and SkyDNS use these names for the level.
        case "fatal", "panic": .critical
        default: Logger.Level(rawValue: text.lowercased())
        }
    }
}
