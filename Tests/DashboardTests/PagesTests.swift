import APISupport
import Foundation
import HTTPAdmin
import HTTPServer
import RegdnsTestKit
import RegistryStore
import ServerRuntime
import Testing

@testable import Dashboard

@Suite("Dashboard pages")
struct PagesTests {
    @Test("The service list shows health and applies filters")
    func services() async throws {
        let fixture = try DashboardFixture()
        try await fixture.register("web", "10.0.0.1:80", #","tags":["blue"]"#)
        try await fixture.register("web", "10.0.0.2:80", #","status":"STARTING""#)
        try await fixture.register("db", "10.0.0.3:5432")
        let cases: [(query: String, web: Bool, db: Bool)] = [
            ("", true, true), ("?q=WE", true, false), ("?q=0.0.3", false, true), ("?tag=blue", true, false),
            ("?status=UP", true, true), ("?status=not-up", true, false), ("?source=api", true, true),
            ("?source=etcd", false, false), ("?q=nobody", false, false), ("?tag=blue&status=STARTING", false, false),
        ]
        for (query, web, db) in cases {
            let page = await fixture.load("/ui/" + query)
            #expect(page.status == .ok)
            #expect(page.text.contains(#"data-key="default/web""#) == web, "\(query)")
            #expect(page.text.contains(#"data-key="default/db""#) == db, "\(query)")
        }
        #expect(await fixture.load("/ui/").text.contains("1 unhealthy"))
    }

    @Test("Long lists are paginated")
    func parts() async throws {
        let fixture = try DashboardFixture()
        for number in 100..<350 { try await fixture.register("s\(number)") }
        let first = await fixture.load("/ui/").text
        #expect(first.contains("1–100 of 250") && first.contains("page=2") && !first.contains("page=0"))
        #expect(first.contains(#"data-key="default/s199""#) && !first.contains(#"data-key="default/s200""#))
        let last = await fixture.load("/ui/?page=99").text
        #expect(last.contains("201–250 of 250") && last.contains(#"data-key="default/s349""#))
    }

    @Test("An instance shows its lease, its source and why it does not resolve")
    func instance() async throws {
        let fixture = try DashboardFixture()
        let id = try await fixture.register("web", "no host here", #","ttl":60,"metadata":{"a":"<b>"},"tags":["t"]"#)
        fixture.clock.advance(milliseconds: 20_000)
        for path in ["/ui/service?name=web", "/ui/instance?id=\(id)"] {
            let page = await fixture.load(path)
            #expect(page.text.contains(#"data-left="40000""#) && page.text.contains("40 s"), "\(path)")
            #expect(page.text.contains("endpoint value:") && page.text.contains("{&quot;a&quot;:"), "\(path)")
            #expect(page.text.contains("n1") && page.text.contains("api"), "\(path)")
        }
        #expect(await fixture.load("/ui/instance?id=nobody").text.contains("Instance not found"))
        #expect(await fixture.load("/ui/service?name=nobody").text.contains("no registered instances"))
    }

    @Test("A tenant's changes are listed newest first, even among many from other tenants")
    func changes() async throws {
        let fixture = try DashboardFixture(hasTenants: true)
        let id = try await fixture.register("mine-first", token: "mine")
        for number in 0..<600 { try await fixture.register("theirs\(number)", token: "theirs") }
        try await fixture.register("mine-last", token: "mine")
        _ = try fixture.registry.apply([
            .delete(
                namespace: Namespace("mine"), key: fixture.registry.layout.primaryKey(service: "mine-first", id: id),
                preconditions: [])
        ])
        let page = await fixture.load("/ui/changes", token: "mine").text
        let listed = page.matches(of: />(deregistered|mine-last|mine-first)</).map { String($0.output.1) }
        #expect(listed == ["deregistered", "mine-first", "mine-last", "mine-first"], "\(listed)")
        #expect(!page.contains("theirs"))
        #expect(await fixture.load("/ui/changes", token: "operator").text.contains("theirs599"))
    }

    @Test("Server problems appear on every page")
    func problems() async throws {
        var providers = StatusProviders()
        providers.degradations = { [.init(what: "forwarding", why: "<no> forwarder answers")] }
        providers.notReady = { ["zones: loading"] }
        let fixture = try DashboardFixture(providers: providers)
        for path in ["/ui/", "/ui/changes", "/ui/cluster", "/ui/sources", "/ui/resolve", "/ui/register"] {
            let page = await fixture.load(path)
            #expect(page.text.contains("&lt;no&gt; forwarder answers") && page.text.contains("zones: loading"))
        }
    }

    @Test("The Cluster page summarizes a standalone node, and lists the facts that it does not know")
    func cluster() async throws {
        var providers = StatusProviders()
        providers.statusFields = {
            [("store", "memory"), ("data_dir", "/data"), ("data", "cannot be written: full"), ("new_fact", "42")]
        }
        let text = await (try DashboardFixture(providers: providers)).load("/ui/cluster").text
        for part in [
            ">Ready<", ">standalone<", ">Failing<", "/data cannot be written: full", "<dt>new fact</dt><dd>42",
        ] {
            #expect(text.contains(part), "\(part)")
        }
    }

    @Test("User input is escaped in every field on every page")
    func text() async throws {
        let evil = "<script>alert(1)</script>\\\"'><img src=x onerror=alert(1)>"
        let fixture = try DashboardFixture()
        let more =
            #","tags":["\#(evil)"],"metadata":{"\#(evil)":"\#(evil)"},"text":"\#(evil)","instance_id":"\#(evil)""#
        let id = try await fixture.register("<script>alert(1)</script>\"'", evil, more)
        let name = URLText.encodePathSegment("<script>alert(1)</script>\"'")
        let encodedID = URLText.encodePathSegment(id)
        let showing = [
            "/ui/", "/ui/?q=\(encodedID)&status=\(encodedID)&tag=\(encodedID)&source=\(encodedID)&ns=\(encodedID)",
            "/ui/changes", "/ui/instances", "/ui/hosts?q=\(name)", "/ui/host?address=\(name)", "/ui/drains?q=\(name)",
            "/ui/drain?host=\(name)",
            "/ui/service?name=\(name)", "/ui/instance?id=\(encodedID)", "/ui/instance?id=\(encodedID)x",
            "/ui/change?id=\(encodedID)&to=gone", "/ui/register?service=\(name)",
            "/ui/resolve?name=\(name)&type=\(encodedID)",
        ]
        for path in showing + [
            "/ui/change?id=\(encodedID)&to=\(encodedID)", "/ui/cluster?x=\(encodedID)", "/ui/assets/\(encodedID)",
        ] {
            let page = await fixture.load(path).text
            #expect(!page.contains("<script>") && !page.contains("<img"), "\(path)")
            #expect(page.contains("&lt;script&gt;") == showing.contains(path), "\(path)")
        }
    }

    @Test("Pages have a strict content security policy and are not cached")
    func fields() async throws {
        let fixture = try DashboardFixture()
        for path in ["/ui/", "/ui/instance?id=x", "/ui/assets/none"] {
            let headers = await fixture.load(path).headers
            let policy = headers[HeaderName("Content-Security-Policy")] ?? ""
            #expect(policy.hasPrefix("default-src 'none'; script-src 'self'; ") && !policy.contains("unsafe"))
            #expect(headers[.cacheControl] == "no-store" && headers[.xContentTypeOptions] == "nosniff")
        }
        let compressed = await fixture.load("/ui/", headers: [.acceptEncoding: "gzip"])
        #expect(compressed.headers[.contentEncoding] == "gzip")
    }

    @Test("Embedded files match the repository and are served under content-hashed names")
    func files() async throws {
        let web = TestFiles.tests.deletingLastPathComponent().appending(path: "Sources/Features/Dashboard/Web")
        let fixture = try DashboardFixture()
        let page = await fixture.load("/ui/").text
        for (asset, file) in [
            (Asset.style, "dashboard.css"), (.script, "dashboard.js"), (.icon, "icon.svg"),
        ] {
            let answer = await fixture.load("/ui/assets/\(asset.name)")
            let text = try String(contentsOf: web.appending(path: file), encoding: .utf8)
            #expect(answer.text == text)
            #expect(answer.headers[.cacheControl]?.contains("immutable") == true)
            #expect(page.contains("/ui/assets/\(asset.name)"))
        }
    }

    @Test("The root path redirects browsers to the dashboard and returns an empty 200 to other clients")
    func root() async throws {
        let fixture = try DashboardFixture()
        let browser = await fixture.load("/", headers: [.accept: "text/html,application/xhtml+xml;q=0.9"])
        #expect(browser.status == .seeOther && browser.headers[.location] == "/ui/")
        for accept in ["*/*", "application/json"] {
            let other = await fixture.load("/", headers: [.accept: accept])
            #expect(other.status == .ok && other.text.isEmpty)
        }
        #expect(await fixture.load("/ui").headers[.location] == "/ui/")
    }
}
