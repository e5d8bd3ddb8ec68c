import FoundationEssentials
import Synchronization

/// Information about the process and its host: environment variables, executable path and host name.
package enum ProcessEnvironment {
    /// The process environment, merged with the variables that were translated from the command line of a program that
    /// regdns emulates.
    package static var environment: [String: String] {
        let (real, added) = (ProcessInfo.processInfo.environment, added.withLock { $0 })
        return added.defaults.merging(real) { $1 }.merging(added.overrides) { $1 }
    }

    /// The variables from `addVariables`. The real environment overrides `defaults`, and `overrides` overrides both.
    private static let added = Mutex<(defaults: [String: String], overrides: [String: String])>(([:], [:]))

    /// - Parameter overriding: Whether `variables` override those in the real environment.
    package static func addVariables(_ variables: [String: String], overriding: Bool) {
        added.withLock { added in
            if overriding { added.overrides.merge(variables) { $1 } } else { added.defaults.merge(variables) { $1 } }
        }
    }

    /// The path of the running executable.
    package static var binary: String {
        (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")) ?? "regdns"
    }

    /// The host name, or `localhost` if it is empty.
    package static var hostName: String {
        let name = ProcessInfo.processInfo.hostName
        return name.isEmpty ? "localhost" : name
    }
}
