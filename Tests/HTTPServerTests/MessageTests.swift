import JSON
import Metrics
import Testing

@testable import APISupport
@testable import HTTPServer

struct RouteTableTests {
    private static let table: RouteTable<String> = {
        var table = RouteTable<String>()
        table.add(.get, "/", "root")
        table.add(.get, "/a/{x}", "get x")
        table.add(.put, "/a/{x}", "put x")
        table.add(.get, "/a/{x}/b/{y}", "x and y")
        table.add(.get, "/a/known", "known")
        table.add(nil, "/deep/{token}/{rest...}", "deep")
        table.add(.put, "/deep/{token}/{rest...}", "deep put")
        return table
    }()

    @Test(arguments: [
        ("GET", "/", "root"), ("GET", "/a/1", "get x 1"), ("PUT", "/a/1", "put x 1"),
        ("GET", "/a/x%20y", "get x x y"), ("GET", "/a/%3a%3A", "get x ::"), ("GET", "/a/a+b", "get x a+b"),
        ("GET", "/a/1/b/2", "x and y 1 2"), ("DELETE", "/a/1", "405 GET,PUT"), ("HEAD", "/", "405 GET"),
        ("GET", "/a", "404"), ("GET", "/a/", "404"), ("GET", "/a//b/2", "404"), ("GET", "//", "404"),
        ("GET", "/A/1", "404"), ("GET", "", "404"), ("GET", "/a/%2", "400"), ("GET", "/a/%zz", "400"),
        ("GET", "/a/%ff", "400"), ("DELETE", "/a/%zz", "400"), ("GET", "/a/known", "known"),
        ("GET", "/a/known/b/2", "x and y known 2"), ("GET", "/a/knowns", "get x knowns"),
        ("GET", "/deep/t/a/b//c%2Fd", "deep t a/b//c/d"), ("PUT", "/deep/t/", "deep put t"),
        ("FROB", "/deep/t/x", "deep t x"), ("GET", "/deep/t", "404"), ("GET", "/deep//x", "404"),
    ])
    func match(method: String, path: String, expected: String) {
        let result =
            switch Self.table.match(RequestMethod(method), path: path[...]) {
            case .found(let target, let parameters):
                [target, parameters[0], parameters[1]].filter { !$0.isEmpty }.joined(separator: " ")
            case .methodNotAllowed(let allowed, _): "405 " + allowed.map(\.text).joined(separator: ",")
            case .notFound: "404"
            case .malformed: "400"
            }
        #expect(result == expected)
    }

    @Test func parameterBeyondThePatternIsEmpty() {
        #expect(PathParameters(["a"])[1].isEmpty)
        #expect(PathParameters(["a"])[-1].isEmpty)
    }
}

struct TextTests {
    @Test(arguments: [
        ("a=1&b=2", "a=1;b=2"), ("a=%2B+%20", "a=+  "), ("a", "a="), ("a=", "a="), ("&&a=1&", "a=1"), ("=x", "=x"),
        ("a=b=c", "a=b=c"), ("a=%", "bad"), ("%zz=1", "bad"), ("a=%ff", "bad"), ("", ""), ("s%C3%A9=%E2%82%AC", "sé=€"),
    ])
    func query(text: String, expected: String) {
        let items = URLText.queryItems(text)
        #expect((items?.map { "\($0.name)=\($0.value)" }.joined(separator: ";") ?? "bad") == expected)
    }

    @Test(arguments: ["", "abc-._~:09", "a b/c?d#e%", "é日"])
    func pathSegmentsRoundTrip(text: String) {
        let encoded = URLText.encodePathSegment(text)
        #expect(!encoded.contains("/") && !encoded.contains("?"))
        #expect(URLText.decodePathSegment(encoded[...]) == text)
    }

    @Test(
        arguments: [
            ("/a?b=c", "", "/a", "b=c"), ("/a", "", "/a", nil), ("/a?", "", "/a", ""),
            ("http://h:1/a?b", "h:1", "/a", "b"), ("http://h", "h", "/", nil), ("http://h?x", "h", "/", "x"),
            ("*", "", "*", nil), ("/a://b", "", "/a://b", nil), ("", "", "/", nil), ("/a?b?c", "", "/a", "b?c"),
        ] as [(String, String, String, String?)])
    func target(text: String, authority: String, path: String, query: String?) {
        let call = HTTPCall(method: .get, target: text)
        #expect(call.authority == authority)
        #expect(call.path == path)
        #expect(call.query == query)
    }

    @Test(
        arguments: [
            ("application/json", true), ("Application/JSON", true), ("application/json; charset=utf-8", true),
            ("application/json;charset=\"UTF-8\"", true), ("application/json; charset=latin1", false),
            ("application/json; version=1", true), ("text/plain", false), ("application/jsonx", false), ("", false),
            (nil, false),
        ] as [(String?, Bool)])
    func contentType(field: String?, isJSON: Bool) {
        #expect(HeaderText.isJSON(contentType: field) == isJSON)
    }

    @Test(
        arguments: [
            ("gzip", true), ("deflate, gzip", true), ("deflate,gzip", true), ("gzip;q=0.5", true), ("gzip;q=0", false),
            ("gzip; q=0.000", false), ("GZIP", true), ("deflate", false), ("gzipx", false), ("", false), (nil, false),
            ("br;q=1, gzip ; q=0.1", true), (",,", false),
        ] as [(String?, Bool)])
    func acceptEncoding(field: String?, accepts: Bool) {
        #expect(HeaderText.acceptsGzip(field) == accepts)
    }

    @Test func fieldValuesAreSafe() {
        #expect(HeaderText.fieldValue("a\r\nX: y\u{0}é") == "a??X: y???")
        #expect(HeaderText.fieldValue(String(repeating: "a", count: 999)).count == 300)
    }

    @Test(
        arguments: [
            (0, "0s"), (5, "5ms"), (1_000, "1s"), (1_250, "1.25s"), (61_000, "1m1s"), (3_600_000, "1h0m0s"),
            (90_061_500, "25h1m1.5s"), (-3, "0s"),
        ] as [(Int64, String)])
    func goDuration(milliseconds: Int64, text: String) {
        #expect(GoText.duration(milliseconds: milliseconds) == text)
    }

    @Test(
        arguments: [
            (nil, Credentials.none), ("", .none), ("  ", .none), ("Bearer x", .token("x")),
            ("bearer x", .token("x")), ("BEARER x", .token("x")), ("Bearer  x", .token("x")),
            ("Bearer", .malformed), ("Bearer ", .malformed),
            ("Basic x", .malformed), ("Bearer a b", .token("a b")), ("x", .malformed),
        ] as [(String?, Credentials)])
    func bearer(field: String?, token: Credentials) {
        var headers = HTTPFields()
        if let field { headers[.authorization] = field }
        #expect(Credentials.bearer(in: headers) == token)
    }

    @Test(
        arguments: [
            (nil, Credentials.none), ("Basic dTpwOng=", .password(user: "u", password: "p:x")),
            ("basic Og==", .password(user: "", password: "")), ("Basic dQ==", .malformed), ("Basic #", .malformed),
            ("Basic //86", .malformed), ("Bearer x", .malformed),
            ("Basic dTrMgXA=", .password(user: "u", password: "\u{301}p")),
        ] as [(String?, Credentials)])
    func basic(field: String?, credentials: Credentials) {
        var headers = HTTPFields()
        if let field { headers[.authorization] = field }
        #expect(Credentials.basic(in: headers) == credentials)
    }
}

struct MetricTextTests {
    private struct Pool: MetricSet {
        static let metricPrefix: String = "pool_"
        private static let closed: MetricDescriptor = .counter("closed", "Closed.", by: "reason")

        @Metric(closed["idle"]) var idle = 0
        @Metric(.gauge("open", "Open.")) var open = 0
        @Metric(closed["error"]) var failed = 0
        var undeclared = 9
        let retries = AtomicCounter("retries", "Retries.")
    }

    @Test("A set exports its declared fields, and fields that share a descriptor form one family")
    func declarations() {
        let pool = Pool(idle: 1, open: 2, failed: 3)
        pool.retries.count(4)
        let text = String(decoding: MetricText.render(pool.families(labels: [("to", "a")])), as: UTF8.self)
        #expect(
            text == """
                # HELP pool_closed_total Closed.
                # TYPE pool_closed_total counter
                pool_closed_total{to="a",reason="idle"} 1
                pool_closed_total{to="a",reason="error"} 3
                # HELP pool_open Open.
                # TYPE pool_open gauge
                pool_open{to="a"} 2
                # HELP pool_retries_total Retries.
                # TYPE pool_retries_total counter
                pool_retries_total{to="a"} 4

                """)
    }

    @Test func rendering() {
        let families: [MetricFamily] = [
            .counter("a_total", "An \\ and\na line.", 3),
            MetricFamily(
                "b", .gauge, help: "B.",
                samples: [
                    MetricSample(0.25, labels: [("x", "q\"\\\n"), ("y", "z")]), MetricSample(.nan),
                    MetricSample(-.infinity),
                ]),
            MetricFamily("c", .histogram, help: "C.", samples: [MetricSample(7, suffix: "_count")]),
        ]
        let expected = """
            # HELP a_total An \\\\ and\\na line.
            # TYPE a_total counter
            a_total 3
            # HELP b B.
            # TYPE b gauge
            b{x="q\\"\\\\\\n",y="z"} 0.25
            b NaN
            b -Inf
            # HELP c C.
            # TYPE c histogram
            c_count 7

            """
        #expect(String(decoding: MetricText.render(families), as: UTF8.self) == expected)
    }
}
