import FoundationEssentials
import Synchronization

/// Information about the process and its host: environment variables, executable path, host name and resolver file.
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

    /// Returns the path of the resolv.conf file that lists the host's upstream DNS servers.
    ///
    /// If `path` links to systemd-resolved's stub file, this returns the file that lists resolved's own upstreams.
    /// Querying those directly avoids a loop when resolved forwards to regdns.
    package static func resolverFile(_ path: String = "/etc/resolv.conf") -> String {
        let target = (try? FileManager.default.destinationOfSymbolicLink(atPath: path)) ?? ""
        return target.hasSuffix("run/systemd/resolve/stub-resolv.conf") ? "/run/systemd/resolve/resolv.conf" : path
    }

    /// The host name, or `localhost` if it is empty.
    package static var hostName: String {
        let name = ProcessInfo.processInfo.hostName
        return name.isEmpty ? "localhost" : name
    }
}
