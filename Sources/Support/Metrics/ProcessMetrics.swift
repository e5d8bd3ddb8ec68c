import Basics
import FoundationEssentials
import Glibc

/// Build information, readiness and the standard Prometheus process metrics.
package enum ProcessMetrics {
    package static func families(notReady: [String]) -> [MetricFamily] {
        let build = MetricSample(1, labels: [("version", BuildInfo.version), ("compiler", BuildInfo.compiler)])
        let own: [MetricFamily] = [
            MetricFamily(
                "regdns_build_info", .gauge, help: "Always 1; the labels give the regdns version and the compiler.",
                samples: [build]),
            .gauge(
                "regdns_ready", "1 if this node is ready for traffic, otherwise 0; GET /readyz lists the reasons.",
                notReady.isEmpty ? 1 : 0),
        ]
        return own + (usage.map(families) ?? [])
    }

    /// The process's resource usage, or nil if `/proc` cannot be read.
    package static var usage: ProcessUsage? {
        (try? String(contentsOfFile: "/proc/self/stat", encoding: .utf8)).flatMap {
            ProcessUsage($0, ticksPerSecond: ticksPerSecond, pageSize: pageSize)
        }
    }

    private static let ticksPerSecond = Double(max(1, sysconf(Int32(_SC_CLK_TCK))))
    private static let pageSize = Double(max(1, sysconf(Int32(_SC_PAGESIZE))))
    /// The boot time in Unix seconds, or nil if `/proc` cannot be read.
    private static let bootTime: Double? = (try? String(contentsOfFile: "/proc/stat", encoding: .utf8))
        .flatMap(ProcessUsage.bootTime)

    private static func families(_ usage: ProcessUsage) -> [MetricFamily] {
        func family(_ name: String, _ kind: MetricFamily.Kind, _ help: String, _ value: Double) -> MetricFamily {
            MetricFamily(name, kind, help: help, samples: [MetricSample(value)])
        }
        var families = [
            family(
                "process_cpu_seconds_total", .counter,
                "Total user and system CPU time, in seconds.",
                usage.processorSeconds),
            family(
                "process_resident_memory_bytes", .gauge, "Resident memory size, in bytes.",
                usage.residentBytes),
            family(
                "process_virtual_memory_bytes", .gauge, "Virtual memory size, in bytes.",
                usage.virtualBytes),
        ]
        if let bootTime {
            families.append(
                family(
                    "process_start_time_seconds", .gauge, "Start time of the process, in seconds since the Unix epoch.",
                    bootTime + usage.startSeconds))
        }
        return families
    }
}

/// A process's resource usage from `/proc/PID/stat` (proc(5)).
package struct ProcessUsage: Equatable {
    package var processorSeconds: Double
    /// The process's start time, in seconds since boot.
    var startSeconds: Double
    var virtualBytes: Double
    var residentBytes: Double

    /// Returns nil if `text` is malformed.
    package init?(_ text: String, ticksPerSecond: Double, pageSize: Double) {
        // The second field is the program name, which may contain spaces and parentheses.
        guard let name = text.lastIndex(of: ")") else { return nil }
        let fields = text[name...].split(whereSeparator: \.isWhitespace).dropFirst().map { Double($0) ?? 0 }
        // Index 0 is field 3 of proc(5). The fields used are utime, stime, starttime, vsize and rss.
        guard fields.count > 21 else { return nil }
        processorSeconds = (fields[11] + fields[12]) / ticksPerSecond
        startSeconds = fields[19] / ticksPerSecond
        virtualBytes = fields[20]
        residentBytes = fields[21] * pageSize
    }

    /// Parses the boot time, in Unix seconds, from the content of `/proc/stat`.
    static func bootTime(_ text: String) -> Double? {
        text.split(separator: "\n").first { $0.hasPrefix("btime ") }.flatMap { Double($0.dropFirst(6)) }
    }
}
