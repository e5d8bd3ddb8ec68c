import RegistryStore

/// The values that a filter form offers, collected from the instances of a list.
struct FilterChoices: Sendable {
    /// The most values offered for one field.
    static let limit = 100

    private(set) var statuses: Set<String> = []
    private(set) var sources: Set<String> = []
    /// Only tags that contain the text in the tag field, so that typing finds any tag however many there are.
    private(set) var tags: Set<String> = []

    mutating func add(_ entry: Entry, _ identity: InstanceIdentity, from source: String, _ filter: ListFilter) {
        if statuses.count < Self.limit { statuses.insert(entry.displayStatus) }
        if sources.count < Self.limit { sources.insert(source) }
        for tag in identity.tags where tags.count < Self.limit && filter.suggests(tag: tag) { tags.insert(tag) }
    }

    /// Adds the values of a whole service to a list without a filter.
    mutating func add(_ labels: ServiceSummary.Labels) {
        for status in labels.statuses where statuses.count < Self.limit { statuses.insert(status) }
        for source in labels.sources where sources.count < Self.limit { sources.insert(source) }
        for tag in labels.tags where tags.count < Self.limit { tags.insert(tag) }
    }
}
