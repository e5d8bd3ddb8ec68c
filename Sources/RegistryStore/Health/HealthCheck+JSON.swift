import Basics
package import JSON

extension HealthCheck {
    /// Parses and validates the value of a `checks` field. A check without an `id` is named after its type: `http`,
    /// then `http-2`.
    package static func list(from value: JSONValue) throws(RegistryError) -> [HealthCheck] {
        if case .null = value { return [] }
        guard let items = value.arrayValue, items.count <= maxCount else {
            throw .invalid("checks", value, expected: "a list of at most \(maxCount) checks")
        }
        var checks: [HealthCheck] = []
        for (index, item) in items.enumerated() {
            var check = try HealthCheck(item, location: "checks[\(index)]")
            if check.id.isEmpty {
                let number = checks.count { $0.kind == check.kind } + 1
                check.id = number == 1 ? check.kind.rawValue : "\(check.kind.rawValue)-\(number)"
            }
            guard !checks.contains(where: { $0.id == check.id }) else {
                throw .invalid("checks[\(index)].id", .string(check.id), expected: "an ID that no other check has")
            }
            checks.append(check)
        }
        return checks
    }

    /// The check in the format that `list(from:)` reads. Options that have their default value are omitted.
    package var json: JSONValue {
        var fields: [(Field, JSONValue)] = [(.id, .string(id)), (.type, .string(kind.rawValue))]
        guard isActive else { return Self.object(fields + [(.ttl, .string(DurationText.format(ttl)))]) }
        if let host { fields.append((.host, .string(host))) }
        if let port { fields.append((.port, .integer(port))) }
        if Field.path.applies(to: kind) { fields.append((.path, .string(path))) }
        if method != "GET" { fields.append((.method, .string(method))) }
        if !headers.isEmpty { fields.append((.headers, .object(headers.map { ($0.name, .string($0.value)) }))) }
        if !body.isEmpty { fields.append((.body, .string(body))) }
        if !expectedStatuses.isEmpty { fields.append((.expectedStatus, .array(expectedStatuses.map(Self.json)))) }
        if !followsRedirects { fields.append((.followRedirects, .bool(false))) }
        if !grpcService.isEmpty { fields.append((.service, .string(grpcService))) }
        if grpcUsesTLS { fields.append((.tls, .bool(true))) }
        if let tlsServerName { fields.append((.tlsServerName, .string(tlsServerName))) }
        if tlsSkipsVerification { fields.append((.tlsSkipVerify, .bool(true))) }
        fields.append((.interval, .string(DurationText.format(interval))))
        fields.append((.timeout, .string(DurationText.format(timeout))))
        return Self.object(fields + [(.rise, .integer(rise)), (.fall, .integer(fall))])
    }

    private enum Field: String, CaseIterable {
        case id, type, host, port, path, method, headers, body
        case expectedStatus = "expected_status"
        case followRedirects = "follow_redirects"
        case service, tls
        case tlsServerName = "tls_server_name"
        case tlsSkipVerify = "tls_skip_verify"
        case interval, timeout, rise, fall, ttl

        func applies(to kind: Kind) -> Bool {
            switch self {
            case .id, .type: true
            case .host, .port, .interval, .timeout, .rise, .fall: kind != .ttl
            case .path, .method, .headers, .body, .expectedStatus, .followRedirects: kind == .http || kind == .https
            case .service, .tls: kind == .grpc
            case .tlsServerName, .tlsSkipVerify: kind == .https || kind == .grpc
            case .ttl: kind == .ttl
            }
        }
    }

    private static func object(_ fields: [(Field, JSONValue)]) -> JSONValue {
        .object(fields.map { ($0.0.rawValue, $0.1) })
    }

    private static func json(_ statuses: ClosedRange<Int>) -> JSONValue {
        statuses.count == 1 ? .integer(statuses.lowerBound) : .string("\(statuses.lowerBound)-\(statuses.upperBound)")
    }

    private init(_ value: JSONValue, location: String) throws(RegistryError) {
        guard case .object(let fields) = value else { throw .invalid(location, value, expected: "an object") }
        let type = value.member(Field.type.rawValue) ?? .null
        guard let kind = type.stringValue.flatMap(Kind.init) else {
            throw .invalid("\(location).type", type, expected: "http, https, tcp, grpc or ttl")
        }
        self.init(id: "", kind: kind)
        var given: Set<Field> = []
        for (name, value) in fields {
            guard let field = Field(rawValue: name), field.applies(to: kind) else {
                let names = Field.allCases.filter { $0.applies(to: kind) }.map(\.rawValue)
                let expected: String = "a field of \(kind.rawValue) checks: \(names.joined(separator: ", "))"
                throw .invalid(location, .string(name), expected: expected + EditDistance.hint(name, among: names))
            }
            if case .null = value { continue }
            try set(field, to: JSONField(location: "\(location).\(name)", value: value))
            given.insert(field)
        }
        if !given.contains(.timeout) { timeout = Self.defaultTimeout(interval: interval) }
        if kind == .ttl, !given.contains(.ttl) {
            throw .invalid("\(location).ttl", .null, expected: "a duration such as \"30s\"")
        }
        if kind == .grpc, !grpcUsesTLS, tlsServerName != nil || tlsSkipsVerification {
            throw .invalid("\(location).tls", .bool(false), expected: "true, because other TLS options are set")
        }
    }

    private mutating func set(_ field: Field, to input: JSONField) throws(RegistryError) {
        switch field {
        case .type: break
        case .id: id = try input.string("1 to 128 printable ASCII characters without spaces") { $0.isWord(max: 128) }
        case .host: host = try input.string("an IP address or a host name") { $0.isWord(max: 253) }
        case .port: port = try input.integer(in: 1...65_535)
        case .path:
            path = try input.string("a percent-encoded path that starts with /") {
                $0.hasPrefix("/") && $0.isWord(max: 2_048)
            }
        case .method: method = try input.string("an HTTP method", where: \.isHTTPToken).uppercased()
        case .headers: headers = try Self.headers(input)
        case .body: body = try input.string("a string") { _ in true }
        case .expectedStatus: expectedStatuses = try Self.statuses(input)
        case .followRedirects: followsRedirects = try input.bool()
        case .service: grpcService = try input.string("a gRPC service name") { $0.isEmpty || $0.isWord(max: 512) }
        case .tls: grpcUsesTLS = try input.bool()
        case .tlsServerName: tlsServerName = try input.string("a host name") { $0.isWord(max: 253) }
        case .tlsSkipVerify: tlsSkipsVerification = try input.bool()
        case .interval: interval = try input.duration(in: Self.minInterval...Self.maxInterval)
        case .timeout: timeout = try input.duration(in: .milliseconds(1)...Self.maxTimeout)
        case .rise: rise = try input.integer(in: 1...1_000)
        case .fall: fall = try input.integer(in: 1...1_000)
        case .ttl: ttl = try input.duration(in: .seconds(1)...Self.maxInterval)
        }
    }

    /// Reads an object whose values are strings or lists of strings.
    private static func headers(_ input: JSONField) throws(RegistryError) -> [Header] {
        guard case .object(let fields) = input.value else { throw input.error(expected: "an object of header values") }
        var headers: [Header] = []
        var size = 0
        for (name, values) in fields {
            guard name.isHTTPToken else { throw .invalid(input.location, .string(name), expected: "a header name") }
            guard !Header.reservedNames.contains(name.lowercased()) else {
                throw .invalid(input.location, .string(name), expected: "a header that the probe does not set itself")
            }
            for value in values.arrayValue ?? [values] {
                let text = try JSONField(location: "\(input.location).\(name)", value: value)
                    .string("a string without control characters") { text in
                        !text.utf8.contains { $0 < 0x20 && $0 != 0x09 || $0 == 0x7f }
                    }
                size += name.utf8.count + text.utf8.count
                guard size <= Header.maxTotalBytes else {
                    throw .invalid(input.location, .string(name), expected: "at most 256 KiB of headers")
                }
                headers.append(Header(name: name, value: text))
            }
        }
        return headers
    }

    /// Reads a status, a range such as `"200-399"`, or a list of those.
    private static func statuses(_ input: JSONField) throws(RegistryError) -> [ClosedRange<Int>] {
        var ranges: [ClosedRange<Int>] = []
        for item in input.value.arrayValue ?? [input.value] {
            let text = item.int64Value.map { String($0) } ?? item.stringValue ?? ""
            let bounds = text.split(separator: "-", omittingEmptySubsequences: false).map { Int($0) ?? 0 }
            guard bounds.count <= 2, let lower = bounds.first, let upper = bounds.last, 100 <= lower, lower <= upper,
                upper <= 599
            else {
                throw .invalid(input.location, item, expected: "a status from 100 to 599 or a range like \"200-399\"")
            }
            ranges.append(lower...upper)
        }
        return ranges
    }
}

extension String {
    /// Returns whether the string has 1 to `max` bytes of printable ASCII other than the space.
    fileprivate func isWord(max: Int) -> Bool {
        (1...max).contains(utf8.count) && utf8.allSatisfy { (0x21...0x7e).contains($0) }
    }

    /// Whether the string is a valid method or header name (RFC 9110 §5.6.2).
    fileprivate var isHTTPToken: Bool {
        isWord(max: 256) && !utf8.contains { #""(),/:;<=>?@[\]{}"#.utf8.contains($0) }
    }
}
