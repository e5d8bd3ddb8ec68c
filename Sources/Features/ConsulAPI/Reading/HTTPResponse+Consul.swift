import APISupport
import HTTPServer
import JSON
import RegistryStore

/// Writes one item of a list.
typealias Rendering = (inout JSONWriter) -> Void

/// JSON responses. Lists are written one item at a time through a `ResponseMeter`, so pass them as lazy sequences.
extension HTTPResponse {
    /// One value of limited size.
    static func consul(_ value: JSONValue, _ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try consul(text: value.serialized(), request)
    }

    /// An array, sorted as `?near=` requires.
    static func consul(list: some Sequence<JSONValue>, _ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try consul(request) { json, meter throws(APIError) in
            guard request.distances != nil else {
                return try json.write(list: list.lazy.map { value in { $0.write(value) } }, &meter)
            }
            try json.write(list: list, sortedBy: request.distance(of:), &meter)
        }
    }

    /// An array of the items that match `?filter=`.
    static func consul(
        list: some Sequence<Rendering>, _ schema: Schema, _ request: ConsulRequest
    ) throws(APIError) -> HTTPResponse {
        try request.withFilter(schema) { matches throws(APIError) in
            let list = list.lazy.filter(matches)
            guard request.distances == nil else {
                return try consul(list: list.map { JSONValue.written(by: $0) }, request)
            }
            return try consul(request) { json, meter throws(APIError) in try json.write(list: list, &meter) }
        }
    }

    /// An array of entries whose content may not compress, such as encrypted values. It is streamed if necessary.
    static func consul(
        entries: [Entry], _ request: ConsulRequest, render: @escaping @Sendable (Entry) -> JSONValue
    ) throws(APIError) -> HTTPResponse {
        do throws(APIError) {
            return try consul(list: entries.lazy.map(render), request)
        } catch {
            guard !request.has("pretty") else { throw error }
        }
        var response = try ResponseMeter.stream(items: entries.count, contentType: "application/json") {
            meter throws(APIError) in
            var json = JSONWriter()
            json.beginArray()
            for entry in entries {
                json.raw(render(entry).serialized())
                try await meter.flush(json.count) { json.takeBytes() }
            }
            json.endArray()
            return .json(.ok, json)
        }
        // Blocking queries compare this instead of the body. A write raises the revision, and a delete lowers the
        // count.
        response.headers[.entityTag] = "W/\"\(entries.lazy.map(\.modRevision).max() ?? 0)-\(entries.count)\""
        return response
    }

    /// An object.
    static func consul(
        fields: some Sequence<(String, Rendering)>, _ request: ConsulRequest
    ) throws(APIError) -> HTTPResponse {
        try consul(request) { json, meter throws(APIError) in try json.write(fields: fields, &meter) }
    }

    /// A document that contains a list.
    static func consul(
        _ request: ConsulRequest, write: (inout JSONWriter, inout ResponseMeter) throws(APIError) -> Void
    ) throws(APIError) -> HTTPResponse {
        var json = JSONWriter()
        var meter = ResponseMeter(mayCompress: !request.has("pretty"))
        try write(&json, &meter)
        return try meter.finish(consul(text: json.bytes, request))
    }

    /// Compact JSON text, indented if the client sent `?pretty`.
    static func consul(text: [UInt8], _ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let bytes = request.has("pretty") ? try PrettyJSON.indented(text) : text
        return HTTPResponse(status: .ok, headers: [.contentType: "application/json"], body: .bytes(bytes))
            .listing(isEmpty: text.count <= 4 && emptyDocuments.contains(text))
    }

    private static let emptyDocuments: [[UInt8]] = ["[]", "{}", "null"].map { Array($0.utf8) }

    static func boolean(_ flag: Bool) -> HTTPResponse {
        HTTPResponse(
            status: .ok, headers: [.contentType: "application/json"],
            body: .bytes(Array((flag ? "true" : "false").utf8)))
    }
}

extension JSONWriter {
    mutating func write(list: some Sequence<Rendering>, _ meter: inout ResponseMeter) throws(APIError) {
        beginArray()
        for write in list {
            write(&self)
            try meter.collect(count) { takeBytes() }
        }
        endArray()
    }

    mutating func write(fields: some Sequence<(String, Rendering)>, _ meter: inout ResponseMeter) throws(APIError) {
        beginObject()
        for (field, write) in fields {
            name(field)
            write(&self)
            try meter.collect(count) { takeBytes() }
        }
        endObject()
    }

    /// Items of equal rank keep their order.
    fileprivate mutating func write(
        list: some Sequence<JSONValue>, sortedBy rank: (JSONValue) -> Int64, _ meter: inout ResponseMeter
    ) throws(APIError) {
        var items: [(rank: Int64, text: [UInt8])] = []
        var size = 0
        for value in list {
            let text = value.serialized()
            size += text.count + 1
            try meter.check(size)
            items.append((rank(value), text))
        }
        beginArray()
        for item in items.sorted(by: { $0.rank < $1.rank }) { raw(item.text) }
        endArray()
    }
}
