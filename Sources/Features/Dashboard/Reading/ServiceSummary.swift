import HTTPServer
import RegistryStore

/// One row of the service list.
final class ServiceSummary: Sendable {
    /// The first `FilterChoices.limit` distinct values that the instances have.
    struct Labels: Equatable {
        var statuses: [String] = []
        var sources: [String] = []
        var tags: [String] = []
    }

    /// The maximum number of distinct tags, and of sources, in a row.
    private static let maxLabels: Int = 6

    let namespace: Namespace
    let name: String
    let health: ServiceHealth
    let labels: Labels

    init(_ namespace: Namespace, _ name: String, _ instances: ArraySlice<Entry>) {
        func add(_ label: String, to labels: inout [String]) {
            guard labels.count < FilterChoices.limit else { return }
            if !labels.contains(where: { $0 == label && $0.isExactly(label) }) { labels.append(label) }
        }
        var (health, labels): (ServiceHealth, Labels) = (ServiceHealth(), Labels())
        for entry in instances {
            health.add(entry)
            add(entry.displayStatus, to: &labels.statuses)
            add(entry.sourceName, to: &labels.sources)
            for tag in entry.identity?.tags ?? [] { add(tag, to: &labels.tags) }
        }
        (self.namespace, self.name, self.health, self.labels) = (namespace, name, health, labels)
    }

    init(_ loss: DownService) {
        var health = ServiceHealth()
        health.loss = loss
        namespace = loss.namespace
        name = loss.service
        self.health = health
        labels = Labels(sources: [loss.sourceName])
    }

    var tags: [String] { Array(labels.tags.prefix(Self.maxLabels)) }
    var hasMoreTags: Bool { labels.tags.count > Self.maxLabels }
    var sources: [String] { Array(labels.sources.prefix(Self.maxLabels)) }

    /// The estimated memory. The strings share their storage with the entries.
    var bytes: Int { 320 + 32 * (labels.statuses.count + labels.sources.count + labels.tags.count) }
}
