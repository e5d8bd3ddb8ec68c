import APISupport
import HTTPServer
import JSON
import RegistryStore

/// JSON responses. Lists are written one item at a time and stop at `ResponseLimit`, so pass them as lazy sequences.
extension HTTPResponse {
    /// One value of limited size.
    static func consul(_ value: JSONValue, _ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try consul(text: value.serialized(), request)
    }

    /// An array, sorted as `?near=` requires.
    static func consul(list: some Sequence<JSONValue>, _ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        var json = JSONWriter()
        if request.distances == nil {
            try json.write(list: list)
        } else {
            try json.write(list: list, sortedBy: request.distance(of:))
        }
        return try consul(text: json.bytes, request)
    }

    /// An object.
    static func consul(
        fields: some Sequence<(String, JSONValue)>, _ request: ConsulRequest
    ) throws(APIError) -> HTTPResponse {
        var json = JSONWriter()
        try json.write(fields: fields)
        return try consul(text: json.bytes, request)
    }

    /// Compact JSON text, indented if the client sent `?pretty`.
    static func consul(text: [UInt8], _ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let bytes = request.has("pretty") ? try PrettyJSON.indented(text) : text
        return HTTPResponse(status: .ok, headers: [.contentType: "application/json"], body: .bytes(bytes))
    }

    static func boolean(_ flag: Bool) -> HTTPResponse {
        HTTPResponse(
            status: .ok, headers: [.contentType: "application/json"],
            body: .bytes(Array((flag ? "true" : "false").utf8)))
    }
}

extension JSONWriter {
    mutating func write(list: some Sequence<JSONValue>) throws(APIError) {
        var meter = ResponseMeter()
        beginArray()
        for value in list {
            raw(value.serialized())
            try meter.check(bytes.count)
        }
        endArray()
    }

    mutating func write(fields: some Sequence<(String, JSONValue)>) throws(APIError) {
        var meter = ResponseMeter()
        beginObject()
        for (field, value) in fields {
            name(field)
            raw(value.serialized())
            try meter.check(bytes.count)
        }
        endObject()
    }

    /// Items of equal rank keep their order.
    fileprivate mutating func write(
        list: some Sequence<JSONValue>, sortedBy rank: (JSONValue) -> Int64
    ) throws(APIError) {
        var items: [(rank: Int64, text: [UInt8])] = []
        var size = 0
        var meter = ResponseMeter()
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
