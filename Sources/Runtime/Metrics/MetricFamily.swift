/// One value of a metric, with its labels.
package struct MetricSample: Sendable {
    /// Appended to the family's name: `_bucket`, `_sum`, `_count` of histograms, else empty.
    package let suffix: String
    package let labels: [(name: String, value: String)]
    package let value: Double

    package init(_ value: Double, labels: [(name: String, value: String)] = [], suffix: String = "") {
        self.value = value
        self.labels = labels
        self.suffix = suffix
    }

    package init(_ value: Int, labels: [(name: String, value: String)] = [], suffix: String = "") {
        self.init(Double(value), labels: labels, suffix: suffix)
    }
}

/// All samples of one metric. Names follow Prometheus: base units, counters end in `_total`.
package struct MetricFamily: Sendable {
    package enum Kind: String, Sendable {
        case counter
        case gauge
        case histogram
    }

    package let name: String
    package let help: String
    package let kind: Kind
    package let samples: [MetricSample]

    package init(_ name: String, _ kind: Kind, help: String, samples: [MetricSample]) {
        self.name = name
        self.kind = kind
        self.help = help
        self.samples = samples
    }

    /// A family of one sample without labels.
    package init(_ name: String, _ kind: Kind, help: String, value: Int) {
        self.init(name, kind, help: help, samples: [MetricSample(value)])
    }

    /// Returns a counter without labels.
    package static func counter(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
        MetricFamily(name, .counter, help: help, value: value)
    }

    /// Returns a gauge without labels.
    package static func gauge(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
        MetricFamily(name, .gauge, help: help, value: value)
    }
}

/// Returns the metrics of one server component. Called for each scrape, from any thread.
package typealias MetricProvider = @Sendable () -> [MetricFamily]
