/// When the services of peer sites last changed. The indexes are Unix milliseconds, because copies have no revisions,
/// and an index must not be issued again after a restart.
struct RemoteIndexes {
    private let maxTopics: Int
    private var last: [ChangeIndex.Topic: Int64] = [:]
    /// By site, the index of every topic that is not in `last`.
    private var floors: [String: Int64] = [:]
    private var newest: Int64 = 0

    init(maxTopics: Int) { self.maxTopics = maxTopics }

    var count: Int { last.count }

    /// Returns nil for a local topic.
    func index(of topic: ChangeIndex.Topic) -> Int64? { topic.site.map { max(last[topic] ?? 0, floors[$0] ?? 0) } }

    /// Returns the topics that have changed, or nil if all of the site's have.
    mutating func record(_ services: Set<String>?, in site: String, now: Int64) -> [ChangeIndex.Topic]? {
        guard services?.isEmpty != true else { return [] }
        newest = max(newest + 1, now)
        guard let services, last.count + services.count < maxTopics else {
            last = last.filter { $0.key.site != site }
            floors[site] = newest
            return nil
        }
        let topics: [ChangeIndex.Topic] =
            services.map { .remote(site: site, service: $0.lowercased()) } + [.remote(site: site, service: nil)]
        for topic in topics { last[topic] = newest }
        return topics
    }
}
