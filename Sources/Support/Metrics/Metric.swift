import Synchronization

/// Declares a field of a `MetricSet` as a metric. The field remains a plain integer, so counting needs no lock.
///
///     @Metric(.counter("probes", "Probes sent to other members.")) var probes = 0
@propertyWrapper
package struct Metric: Hashable, Sendable {
    package var wrappedValue: Int
    /// A closure without captures, so that creating or copying a set allocates nothing.
    fileprivate let descriptor: @Sendable () -> MetricDescriptor

    package init(wrappedValue: Int, _ descriptor: @autoclosure @escaping @Sendable () -> MetricDescriptor) {
        self.wrappedValue = wrappedValue
        self.descriptor = descriptor
    }

    package static func == (left: Metric, right: Metric) -> Bool { left.wrappedValue == right.wrappedValue }
    package func hash(into hasher: inout Hasher) { hasher.combine(wrappedValue) }
}

/// A counter in a `MetricSet` that threads share without a lock.
package final class AtomicCounter: Sendable {
    fileprivate let descriptor: MetricDescriptor
    private let total = Atomic<Int>(0)

    package init(_ name: String, _ help: String) { descriptor = .counter(name, help) }

    package var value: Int { total.load(ordering: .relaxed) }

    package func count(_ number: Int = 1) { total.add(number, ordering: .relaxed) }
}

/// The name, type and help text of a metric in a `MetricSet`.
package struct MetricDescriptor: Sendable {
    fileprivate let name: String
    fileprivate let kind: MetricFamily.Kind
    fileprivate let help: String
    fileprivate var label: (name: String, value: String)?

    /// Describes a counter. `_total` is appended to its name.
    ///
    /// - Parameter label: The label that distinguishes the fields of one family. Each selects its value by subscript.
    package static func counter(_ name: String, _ help: String, by label: String? = nil) -> MetricDescriptor {
        MetricDescriptor(name: name + "_total", kind: .counter, help: help, label: label.map { ($0, "") })
    }

    package static func gauge(_ name: String, _ help: String) -> MetricDescriptor {
        MetricDescriptor(name: name, kind: .gauge, help: help)
    }

    /// The series of this family with the given label value.
    package subscript(labelValue: String) -> MetricDescriptor {
        var series = self
        series.label?.value = labelValue
        return series
    }
}

/// A type whose `@Metric` and `AtomicCounter` fields are exported. Its other fields are ignored.
package protocol MetricSet {
    /// The start of each metric's name, such as `regdns_gossip_`.
    static var metricPrefix: String { get }
}

extension MetricSet {
    /// Returns the families of the declared fields, and adds `labels` to each sample.
    package func families(labels: [(name: String, value: String)] = []) -> [MetricFamily] {
        func family(_ metric: MetricDescriptor, _ value: Int) -> MetricFamily {
            let sample = MetricSample(value, labels: labels + (metric.label.map { [$0] } ?? []))
            return MetricFamily(Self.metricPrefix + metric.name, metric.kind, help: metric.help, samples: [sample])
        }
        return Mirror(reflecting: self).children.compactMap { field -> MetricFamily? in
            if let metric = field.value as? Metric { return family(metric.descriptor(), metric.wrappedValue) }
            return (field.value as? AtomicCounter).map { family($0.descriptor, $0.value) }
        }.merged()
    }
}
