import Basics
package import Logging
package import Settings

/// The validated values of `RuntimeSettings`.
package struct RuntimeConfiguration: Sendable {
    package let node: String
    package let logLevel: Logger.Level
    package let logFormat: LogFormat
    package let lameDuck: Duration
    package let memoryLimit: MemoryLimit

    /// - Parameter hostName: The default node name.
    package init(_ values: SettingValues, hostName: String) throws(UserError) {
        node = values.value(RuntimeSettings.node) ?? hostName
        logLevel = values.value(RuntimeSettings.logLevel) ?? .info
        logFormat = values.value(RuntimeSettings.logFormat) ?? .text
        lameDuck = values.value(RuntimeSettings.lameDuck) ?? .zero
        memoryLimit = try MemoryLimit(values)
        guard !node.isEmpty, node.utf8.count <= 255, !node.contains(where: \.isWhitespace) else {
            throw UserError(
                what: values.location(of: "node"), why: "\(PlainText.quoted(node)) is not a valid node name",
                remedy: "use 1 to 255 bytes without spaces")
        }
    }
}
