import Logging
import ServerRuntime

/// Reports in the log and in `regdns status` that this binary is only partly optimized, so that it is not deployed or
/// benchmarked by mistake.
struct DevelopmentBuildNotice: ServerPart {
    private static let advice = "use 'make release' for production"

    /// Returns nil in a release build.
    init?() {
        #if !DEBUG
            return nil
        #endif
    }

    func log(to logger: Logger) { logger.info("this is a development build with slow HTTP APIs; \(Self.advice)") }

    /// Short enough for a terminal of 80 columns.
    var statusFields: [StatusField] { [(name: "build", value: "development build; \(Self.advice)")] }
}
