import APISupport
import HTTPServer
import RegistryStore

/// A response that lists instances by application. It is written as a head, one part for each instance, and a tail.
struct ListDocument: Sendable {
    enum Root {
        /// One application. Only the instances of the first one are listed.
        case application
        /// Any number of applications. The `hash` is computed from the instances if it is nil.
        case applications(revision: Int64, hash: String? = nil)
    }

    /// The number of instances written before yielding to other requests.
    static let instancesPerYield: Int = 256
    /// The usual size of an instance in either format, rounded up.
    private static let instanceBytes: Int = 1_280

    /// The instances, grouped by application.
    private(set) var items: [ListedInstance]
    private let root: Root
    private let registry: Registry
    private let dialect: Dialect
    private let isXML: Bool

    init(_ root: Root, _ items: consuming [ListedInstance], for request: EurekaRequest, in registry: Registry) {
        self.root = root
        self.registry = registry
        dialect = request.dialect
        isXML = request.wantsXML
        let applications: [[Range<Int>]] = Self.applications(items, in: dialect)
        if case .applications = root, applications.allSatisfy({ $0.count == 1 }) {
            // The usual case needs no copy, which would take a fifth of the time of updating a long list.
            for runs in applications { items[runs[0].lowerBound].startsApplication = true }
            self.items = items
            return
        }
        self.items = []
        self.items.reserveCapacity(items.count)
        for runs in applications {
            let start: Int = self.items.count
            for run in runs { self.items += items[run] }
            self.items[start].startsApplication = true
            if case .application = root { break }
        }
    }

    /// Returns the runs of items that each application has, in order of first appearance.
    private static func applications(_ items: [ListedInstance], in dialect: Dialect) -> [[Range<Int>]] {
        var applications: [[Range<Int>]] = []
        var offsets: [String: Int] = [:]
        var end: Int = 0
        while end < items.count {
            let (start, service): (Int, String?) = (end, items[end].entry.indexedService)
            repeat { end += 1 } while end < items.count && items[end].entry.indexedService == service
            guard let name: String = service.map(dialect.displayName) else { continue }
            if let offset: Int = offsets[name] {
                applications[offset].append(start..<end)
            } else {
                offsets[name] = applications.count
                applications.append([start..<end])
            }
        }
        return applications
    }

    /// Returns a writer with room for some of the instances.
    func makeWriter(instances: Int = 0) -> DocumentWriter {
        var writer: DocumentWriter = DocumentWriter(isXML: isXML)
        writer.reserveCapacity(min(instances, Self.instancesPerYield) * Self.instanceBytes)
        return writer
    }

    /// Amalgam8 omits an empty list.
    private var hasList: Bool { !items.isEmpty || dialect == .netflix }

    func writeHead(into writer: inout DocumentWriter) {
        guard case .applications(let revision, let hash) = root else { return writer.beginDocument("application") }
        writer.beginDocument("applications")
        writer.beginItem("applications")
        if dialect == .netflix {
            writer.member("versions__delta", String(revision))
            writer.member("apps__hashcode", hash ?? StatusCounts(items.lazy.map(\.entry)).hash)
        }
        if hasList { writer.beginList("application") }
    }

    /// Writes an instance, with the boundary between applications before it. The bytes depend only on the item, its
    /// lease and whether it is the first.
    func writeItem(at index: Int, into writer: inout DocumentWriter) {
        writeItem(at: index, registry.leaseInfo(of: items[index].entry), into: &writer)
    }

    private func writeItem(at index: Int, _ lease: LeaseInfo?, into writer: inout DocumentWriter) {
        let item: ListedInstance = items[index]
        guard let view = EurekaView(item.entry) else { return }
        if item.startsApplication {
            if index > 0 { endApplication(&writer) }
            writer.beginItem("application", isFirst: index == 0)
            writer.member("name", dialect.displayName(app: view.service))
            writer.beginList("instance")
        }
        writer.beginItem("instance", isFirst: item.startsApplication)
        view.write(lease, action: item.action?.rawValue, in: dialect, into: &writer)
        writer.end("instance")
    }

    func writeTail(into writer: inout DocumentWriter) {
        if !items.isEmpty { endApplication(&writer) }
        if case .applications = root {
            if hasList { writer.endList() }
            writer.end("applications")
        }
        writer.endDocument()
    }

    private func endApplication(_ writer: inout DocumentWriter) {
        writer.endList()
        writer.end("application")
    }

    // MARK: Responding

    /// Writes the document into memory, or returns a stream if it does not fit there.
    func response() async throws(APIError) -> HTTPResponse {
        try await ResponseMeter.respond(items: items.count, contentType: makeWriter().contentType, write)
    }

    /// Writes a short document without locking the registry.
    ///
    /// - Parameter leases: The leases of the instances, by entry.
    func response(leases: [ObjectIdentifier: LeaseInfo]) -> HTTPResponse {
        var writer: DocumentWriter = makeWriter(instances: items.count)
        writeHead(into: &writer)
        for index in items.indices { writeItem(at: index, leases[ObjectIdentifier(items[index].entry)], into: &writer) }
        writeTail(into: &writer)
        return writer.response()
    }

    /// Returns a response that writes the document while the client reads it.
    func stream() throws(APIError) -> HTTPResponse {
        try ResponseMeter.stream(items: items.count, contentType: makeWriter().contentType, write)
    }

    private func write(_ meter: inout ResponseMeter) async throws(APIError) -> HTTPResponse {
        var writer: DocumentWriter = makeWriter(instances: min(items.count, 48))
        writeHead(into: &writer)
        for index in items.indices {
            if index % Self.instancesPerYield == Self.instancesPerYield - 1 { await Task.yield() }
            writeItem(at: index, into: &writer)
            try await meter.flush(writer.size) { writer.takeBytes() }
        }
        writeTail(into: &writer)
        return writer.response()
    }
}
