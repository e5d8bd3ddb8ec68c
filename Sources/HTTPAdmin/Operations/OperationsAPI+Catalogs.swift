import Basics
import HTTPServer
import JSON
import RegistryStore

extension OperationsAPI {
    /// The status of a source that regdns discovers services from, such as Docker. Type names call a source a catalog.
    package struct Catalog: Sendable {
        let source: String
        let location: String
        let state: String
        let problem: String
        let isWriter: Bool
        let listedAt: Int64?
        let objectCount: Int
        let registrations: Int
        let entries: Int
        let warnings: [String]
        let counters: [(name: String, value: Int)]

        /// - Parameters:
        ///   - state: `connecting`, `connected` or `lost`.
        ///   - isWriter: Whether this node is the one that writes the source's instances.
        ///   - listedAt: The time of the last listing in Unix milliseconds, or nil before the first.
        ///   - objectCount: The number of items that the source lists, such as files or containers.
        ///   - registrations: The number of registrations derived from those items.
        ///   - entries: The number of registry entries that this node sees in the source.
        package init(
            source: String, location: String, state: String, problem: String, isWriter: Bool, listedAt: Int64?,
            objectCount: Int, registrations: Int, entries: Int, warnings: [String],
            counters: [(name: String, value: Int)]
        ) {
            self.source = source
            self.location = location
            self.state = state
            self.problem = problem
            self.isWriter = isWriter
            self.listedAt = listedAt
            self.objectCount = objectCount
            self.registrations = registrations
            self.entries = entries
            self.warnings = warnings
            self.counters = counters
        }

        fileprivate func write(into json: inout JSONWriter) {
            json.beginObject()
            json.member("source", source)
            json.member("place", location)
            json.member("state", state)
            if !problem.isEmpty { json.member("problem", problem) }
            json.name("writer")
            json.bool(isWriter)
            if let listedAt { json.member("last_list", CivilTime(unixMilliseconds: listedAt).rfc3339) }
            json.member("things", Int64(objectCount))
            json.member("registrations", Int64(registrations))
            json.member("entries", Int64(entries))
            json.member("complaints", warnings)
            json.name("counts")
            json.beginObject()
            for counter in counters { json.member(counter.name, Int64(counter.value)) }
            json.endObject()
            json.endObject()
        }
    }

    func catalogs() -> HTTPResponse {
        .json(.ok) { json in
            json.name("sources")
            json.beginArray()
            for catalog in providers.catalogs() { catalog.write(into: &json) }
            json.endArray()
        }
    }
}
