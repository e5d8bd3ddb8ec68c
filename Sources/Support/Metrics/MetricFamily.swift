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
    package fileprivate(set) var samples: [MetricSample]

    package init(_ name: String, _ kind: Kind, help: String, samples: [MetricSample]) {
        self.name = name
        self.kind = kind
        self.help = help
        self.samples = samples
    }

    /// Returns a counter without labels.
    package static func counter(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
        MetricFamily(name, .counter, help: help, samples: [MetricSample(value)])
    }

    /// Returns a gauge without labels.
    package static func gauge(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
        MetricFamily(name, .gauge, help: help, samples: [MetricSample(value)])
    }

    /// Returns a counter with one sample for each value of a label.
    package static func counter(_ name: String, _ help: String, by label: String, _ values: [(String, Int)]) -> Self {
        MetricFamily(name, .counter, help: help, samples: values.map { MetricSample($1, labels: [(label, $0)]) })
    }

    /// Returns a gauge with one sample for each value of a label.
    package static func gauge(_ name: String, _ help: String, by label: String, _ values: [(String, Int)]) -> Self {
        MetricFamily(name, .gauge, help: help, samples: values.map { MetricSample($1, labels: [(label, $0)]) })
    }

    /// Returns a histogram from the count of each bucket (not cumulative). The last bucket has no upper bound.
    package static func histogram(
        _ name: String, _ help: String, bounds: [String], counts: [Int], sum: Double,
        labels: [(name: String, value: String)] = []
    ) -> MetricFamily {
        var total = 0
        var samples: [MetricSample] = zip(bounds + ["+Inf"], counts).map { bound, count in
            total += count
            return MetricSample(total, labels: labels + [("le", bound)], suffix: "_bucket")
        }
        samples.append(MetricSample(sum, labels: labels, suffix: "_sum"))
        samples.append(MetricSample(total, labels: labels, suffix: "_count"))
        return MetricFamily(name, .histogram, help: help, samples: samples)
    }
}

extension [MetricFamily] {
    /// Combines the samples of families that have the same name.
    package func merged() -> [MetricFamily] {
        reduce(into: []) { result, family in
            guard let index = result.firstIndex(where: { $0.name == family.name }) else { return result.append(family) }
            result[index].samples += family.samples
        }
    }
}

extension CaseIterable where Self: Hashable & RawRepresentable<String> {
    /// Returns the count of every case, with its raw value as the label value.
    package static func labeled(_ counts: [Self: Int]) -> [(String, Int)] {
        allCases.map { ($0.rawValue, counts[$0] ?? 0) }
    }
}

/// Returns the metrics of one server component. Called for each scrape, from any thread.
package typealias MetricProvider = @Sendable () -> [MetricFamily]
