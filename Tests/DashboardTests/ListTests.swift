import HTTPServer
import Testing

@testable import Dashboard

@Suite("Sorting, filtering and paging in the dashboard")
struct ListTests {
    private static let starting = #","status":"STARTING""#

    @Test(
        "Services sort by health and then by name in any case, or by the chosen column",
        arguments: [
            ("", "zebra mixed apple Banana cherry"), ("sort=unknown", "zebra mixed apple Banana cherry"),
            ("sort=health&order=desc", "apple Banana cherry mixed zebra"),
            ("sort=name", "apple Banana cherry mixed zebra"),
            ("sort=name&order=desc", "zebra mixed cherry Banana apple"),
            ("sort=instances&order=desc", "mixed apple Banana cherry zebra"),
        ])
    func serviceOrder(query: String, expected: String) async throws {
        let fixture = try DashboardFixture()
        for name in ["cherry", "Banana", "apple", "mixed"] { try await fixture.register(name) }
        for name in ["mixed", "zebra"] { try await fixture.register(name, "10.0.0.2:80", Self.starting) }
        let page = await fixture.load("/ui/?" + query)
        #expect(page.rows == expected.split(separator: " ").map { "default/\($0)" })
        #expect(page.text.contains(#"data-key="default/zebra" class="outage""#))
        #expect(page.text.ranges(of: "No healthy instances").count == 1)
        #expect(page.text.contains(">5 services<") && page.text.contains(">1 down<"))
    }

    @Test(
        "Instances sort unhealthy first, or by ID in any case, or by endpoint numerically",
        arguments: [("", "B a c"), ("sort=id", "a B c"), ("sort=id&order=desc", "c B a"), ("sort=endpoint", "c a B")])
    func instanceOrder(query: String, expected: String) async throws {
        let fixture = try DashboardFixture()
        try await fixture.register("web", "10.0.0.9:443", #","instance_id":"a""#)
        try await fixture.register("web", "10.0.0.10:80", #","instance_id":"B""# + Self.starting)
        try await fixture.register("web", "10.0.0.9:80", #","instance_id":"c""#)
        #expect(await fixture.load("/ui/service?name=web&" + query).rows.joined(separator: " ") == expected)
    }

    @Test("Heading and page links keep the namespace, the filter and the order")
    func links() async throws {
        let fixture = try DashboardFixture(hasTenants: true)
        for number in 100..<510 { try await fixture.register("s\(number)", token: "team") }
        let text = await fixture.load("/ui/?ns=team&q=s&sort=name", token: "operator").text
        #expect(text.contains(#"aria-sort="ascending"><a href="/ui/?ns=team&amp;q=s&amp;sort=name&amp;order=desc""#))
        #expect(text.contains(#"href="/ui/?ns=team&amp;q=s&amp;sort=name&amp;page=5""#))
        #expect(text.contains(#"name="sort" value="name"><input type="number" name="page" min="1" max="5""#))
        #expect(text.contains("410 of 410 services"))
    }

    @Test(
        "The first, last and nearby pages have links",
        arguments: [(1, [1, 2, 3, 10]), (6, [1, 4, 5, 6, 7, 8, 10]), (99, [1, 8, 9, 10])])
    func linkedPages(page: Int, expected: [Int]) {
        #expect(ListPage(1_000, page: page).linkedPages == expected)
    }

    @Test("Any tag can be found and used, however many there are", arguments: ["/ui/?", "/ui/service?name=web&"])
    func manyTags(list: String) async throws {
        let fixture = try DashboardFixture()
        for number in 100..<250 {
            try await fixture.register(
                "web", "10.0.0.\(number):80", #","instance_id":"\#(number)","tags":["t\#(number)"]"#)
        }
        #expect(await fixture.load(list).text.ranges(of: #"<option value="t"#).count == FilterChoices.limit)
        let typing = await fixture.load(list + "tag=T24")
        #expect(typing.text.contains(#"<option value="t249">"#) && typing.text.contains("Clear the filters"))
        #expect(await fixture.load(list + "tag=t249").rows.count == 1)
    }

    @Test("The service list is the same from its index as from a scan, which replaces an index that does not fit")
    func index() async throws {
        var pages: [[Substring]] = []
        for maxIndexBytes in [Int.max, 0] {
            let fixture = try DashboardFixture(maxIndexBytes: maxIndexBytes)
            var lists: [Substring] = []
            // The last 20 registrations change, move and add instances, and empty the service `s0`.
            for step in 0..<100 {
                let id: Int = step < 80 ? step : (step - 80) * 8
                try await fixture.register(
                    step < 80 ? "s\(step % 8)" : "S\(step % 3)", "10.0.0.1:\(step + 1)",
                    #","instance_id":"\#(id)","replace":true,"tags":["t\#(step % 11)"]"#
                        + (step % 7 == 0 ? Self.starting : ""))
                guard step >= 79, step % 4 == 3 else { continue }
                let text: String = await fixture.load("/ui/").text
                lists.append(try #require(text.firstMatch(of: /(?s)class="tiles".*?<\/table>/)).output)
            }
            #expect(await fixture.load("/ui/").rows.count == 10)
            pages.append(lists)
        }
        #expect(pages[0] == pages[1])
    }

    @Test("The index gives the same pages and filter choices for more services than fit on one page")
    func indexedPages() async throws {
        var pages: [[Substring]] = []
        for maxIndexBytes in [Int.max, 0] {
            let fixture = try DashboardFixture(maxIndexBytes: maxIndexBytes)
            for number in 0..<230 {
                try await fixture.register(
                    "\(number % 2 == 0 ? "s" : "S")\(number * 7 % 230)", "10.0.0.1:\(number + 1)",
                    #","tags":["t\#(number)"]"# + (number % 9 == 0 ? Self.starting : ""))
            }
            pages.append([])
            for query in ["", "?page=2", "?page=3", "?sort=name&page=2", "?sort=health&order=desc"] {
                let text: String = await fixture.load("/ui/" + query).text
                pages[pages.count - 1].append(try #require(text.firstMatch(of: /(?s)class="tiles".*?<\/table>/)).output)
            }
        }
        #expect(pages[0] == pages[1] && Set(pages[0]).count == 5)
    }

    @Test("An empty registry shows how to register a service")
    func emptyState() async throws {
        let text = try await DashboardFixture().load("/ui/").text
        #expect(text.contains("No services yet") && text.contains("--server http://regdns:8080<"))
        #expect(try await DashboardFixture(hasTenants: true).load("/ui/", token: "team").text.contains("--token TOKEN"))
    }

    @Test("Counts have thousands separators", arguments: [(0, "0 keys"), (1, "1 key"), (1_002_030, "1,002,030 keys")])
    func counts(count: Int, expected: String) {
        #expect(counted(count, "key") == expected)
    }
}
