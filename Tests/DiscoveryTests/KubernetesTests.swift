import JSON
import RegdnsTestKit
import Testing

@testable import Discovery
@testable import Kubernetes
@testable import RegistryStore

struct KubernetesTests {
    @Test("A recorded cluster produces the expected instances")
    func lists() throws {
        let expected = try RecordedCluster.json("expected")
        var cache = try RecordedCluster.cache("list-endpoints", KubernetesRules())
        #expect(lines(cache.readAll().values) == lines(expected.member("after list-endpoints")))
        let version = KubernetesRules(tags: .version)
        var other = try RecordedCluster.cache("list-endpoints", version)
        #expect(lines(other.readAll().values) == lines(expected.member("after list-endpoints")))
    }

    @Test(
        "Each event of a recorded watch produces the expected changes",
        arguments: [KubernetesRules.Tags.merged, .version])
    func watch(_ tags: KubernetesRules.Tags) throws {
        let rules = KubernetesRules(tags: tags)
        var cache = try RecordedCluster.cache("list-endpoints", rules)
        var known = cache.readAll()
        let expected = try RecordedCluster.json("expected").member("after each line of watch-endpoints")?.arrayValue
        for (line, expected) in zip(try RecordedCluster.lines("watch-endpoints"), try #require(expected)) {
            let before = Set(lines(known.values))
            switch try KubernetesWatchEvent(parsing: line, decode: rules.decoder(.endpoints)) {
            case .changed(let object, _): known.take(&cache, object, isGone: false)
            case .deleted(let object, _): known.take(&cache, object, isGone: true)
            case .bookmark(let version): #expect(version == "219")
            case .expired, .failure: Issue.record("the watch failed")
            }
            let after = Set(lines(known.values))
            var added = lines(expected.member("added"))
            // The only pod whose version label differs from its controller's name.
            if tags == .version { added = added.map { $0.replacing("1.4.2", with: "7d4f") } }
            #expect(after.subtracting(before).sorted() == added)
            let removed = (expected.member("removed")?.arrayValue ?? []).compactMap(\.stringValue)
            #expect(before.subtracting(after).map { String($0.prefix { $0 != " " }) }.sorted() == removed)
        }
    }

    @Test("EndpointSlices produce instances too, including IPv6 ones")
    func slices() throws {
        var cache = try RecordedCluster.cache("list-slices", KubernetesRules())
        let (one, two) = ("0a739cad-156b-4346-94fd-41afc0bf9291", "01648d49-d40b-45e0-9177-2429344c2fbb")
        #expect(
            lines(cache.readAll().values) == [
                "\(two)-5000 helloworld default 172.17.0.12:5000 http v2,kubernetes",
                "\(two)-5353 helloworld default 172.17.0.12:5353 udp v2,kubernetes",
                "\(one)-5000 helloworld default 172.17.0.11:5000 http v1,kubernetes",
                "\(one)-5000-ipv6 helloworld default [fd00::11]:5000 http v1,kubernetes",
                "\(one)-5353 helloworld default 172.17.0.11:5353 udp v1,kubernetes",
                "\(one)-5353-ipv6-udp helloworld default [fd00::11]:5353 udp v1,kubernetes",
            ])
    }

    @Test("List pages are parsed the same in chunks of any size", arguments: [1, 2, 3, 7, 100])
    func pieces(_ size: Int) throws {
        let rules = KubernetesRules()
        var list = KubernetesListParser(decode: rules.decoder(.endpoints))
        var ends: [String] = []
        for page in ["list-endpoints-page1", "list-endpoints-page2"] {
            var rest = try RecordedCluster.body(page)[...]
            while !rest.isEmpty {
                try list.feed(Array(rest.prefix(size)))
                rest = rest.dropFirst(size)
            }
            let (version, next) = try list.endPage()
            ends.append("\(version) \(next.isEmpty ? "end" : "more")")
        }
        #expect(ends == ["215 more", "215 end"])
        var cache = KubernetesCache(rules)
        cache.replace(.endpoints, in: nil, by: list.objects)
        #expect(cache.readAll().keys.sorted() == ["default/helloworld", "default/outside", "shop/cart"])
    }

    @Test(
        "A malformed list is rejected without trapping",
        arguments: [
            "", "{", "]", "{}", "[[]]", "{\"items\":[{]}", "{\"items\":[{\"metadata\":}]}", "}}}", "nonsense",
            #"{"items":["a"]}"#, #"{"items":[{},1]}"#, #"{"items":{}}"#, #"{"it\u0065ms":[{}]}"#,
        ])
    func broken(_ text: String) {
        var list = KubernetesListParser(decode: KubernetesRules().decoder(.endpoints))
        #expect(throws: JSONError.self) {
            try list.feed(Array(text.utf8))
            _ = try list.endPage()
        }
    }

    @Test("Error messages, API versions and expired resource versions are parsed")
    func answers() throws {
        #expect(KubernetesResponse.versions(ofGroup: try RecordedCluster.body("groups-discovery")) == ["v1beta1"])
        let refusal = KubernetesResponse.message(try RecordedCluster.body("refused-no-role"))
        #expect(refusal.hasPrefix("endpoints is forbidden: User \"reader\""))
        let gone = try #require(try RecordedCluster.lines("watch-revision-gone").first)
        guard case .expired = try KubernetesWatchEvent(parsing: gone, decode: KubernetesRules().decoder(.endpoints))
        else {
            Issue.record("an expired resource version was not recognized")
            return
        }
    }

    // MARK: One service

    private func read(
        _ groups: [EndpointGroup], rules: KubernetesRules = KubernetesRules(), publishesNotReady: Bool = false,
        pods: [String: KubernetesRules.Pod] = [:]
    ) -> SourceReading {
        rules.read(ObjectName(namespace: "shop", name: "web"), groups, publishesNotReady: publishesNotReady) {
            pods[$0]
        }
    }

    @Test(
        "The endpoint type follows from a port's protocol, name and appProtocol",
        arguments: [
            ("TCP", "", "", "tcp"), ("TCP", "HTTPS", "", "https"), ("TCP", "Http", "", "http"),
            ("TCP", "http-admin", "", "tcp"), ("TCP", "web", "http", "http"), ("TCP", "http", "redis", "tcp"),
            ("TCP", "", "kubernetes.io/h2c", "http"), ("TCP", "", "kubernetes.io/wss", "https"),
            ("UDP", "http", "", "udp"), ("SCTP", "", "", nil), ("", "http", "", nil),
        ])
    func types(_ transport: String, _ name: String, _ application: String, _ expected: String?) {
        let port = EndpointPort(name: name, number: 80, transport: transport, application: application)
        let reading = read([EndpointGroup(endpoints: [Endpoint(address: "10.0.0.1")], ports: [port])])
        #expect(reading.items.first { $0.registration.port == 80 }?.registration.instance?.endpointType == expected)
        #expect(reading.warnings.isEmpty == (expected != nil))
    }

    @Test("Not-ready addresses are skipped unless the service publishes them")
    func readiness() {
        let port = EndpointPort(number: 80, transport: "TCP")
        let endpoints = [Endpoint(address: "10.0.0.1"), Endpoint(address: "10.0.0.2", isReady: false)]
        let group = EndpointGroup(endpoints: endpoints, ports: [port])
        #expect(read([group]).items.map(\.id) == ["10.0.0.1-80"])
        #expect(read([group], publishesNotReady: true).items.map(\.id) == ["10.0.0.1-80", "10.0.0.2-80"])
    }

    @Test("Duplicate endpoints are merged, and colliding IDs get suffixes")
    func identity() {
        let http = EndpointPort(name: "http", number: 80, transport: "TCP")
        let ports = [
            http, EndpointPort(name: "other", number: 80, transport: "TCP"), EndpointPort(number: 80, transport: "UDP"),
        ]
        func group(_ address: String) -> EndpointGroup {
            EndpointGroup(endpoints: [Endpoint(address: address, targetID: "u", pod: "web-1")], ports: ports)
        }
        let reading = read([group("10.0.0.1"), group("10.0.0.1"), group("10.0.0.2"), group("fd00::1")])
        #expect(
            lines([reading]) == [
                "u-80 web shop 10.0.0.1:80 http web,kubernetes",
                "u-80-10.0.0.2 web shop 10.0.0.2:80 http web,kubernetes",
                "u-80-ipv6 web shop [fd00::1]:80 http web,kubernetes",
                "u-80-ipv6-udp web shop [fd00::1]:80 udp web,kubernetes",
                "u-80-udp web shop 10.0.0.1:80 udp web,kubernetes",
                "u-80-udp-10.0.0.2 web shop 10.0.0.2:80 udp web,kubernetes",
            ])
        #expect(
            read([EndpointGroup(endpoints: [Endpoint(address: "db.example")], ports: [http])]).items.map(\.id) == [
                "db.example-80"
            ])
    }

    @Test("Services that select the same pods get separate registrations")
    func sharedPods() throws {
        let fixture = try SourceFixture()
        var core = SourceCore(SourceFixture.rules("a"))
        let group = EndpointGroup(
            endpoints: [Endpoint(address: "10.0.0.1", targetID: "u", pod: "web-1")],
            ports: [EndpointPort(number: 80, transport: "TCP")])
        let readings = ["web", "web-all"].map { name in
            KubernetesRules().read(ObjectName(namespace: "shop", name: name), [group], publishesNotReady: false) { _ in
                nil
            }
        }
        core.take(.all(["shop/web": readings[0], "shop/web-all": readings[1]]), now: fixture.clock.registryClock.now)
        try fixture.settle(&core)
        #expect(
            fixture.content == [
                "default web-all/u-80-web-all.shop web+kubernetes files@a", "default web/u-80 web+kubernetes files@a",
            ])
        #expect(core.warnings.isEmpty)
    }

    @Test("A service without usable ports has one instance for each ready address")
    func noPorts() {
        let endpoints = [
            Endpoint(address: "10.0.0.1", targetID: "u"), Endpoint(address: "fd00::1", targetID: "u"),
            Endpoint(address: "10.0.0.2", isReady: false),
        ]
        for ports in [[], [EndpointPort(transport: "TCP")], [EndpointPort(number: 80, transport: "SCTP")]] {
            #expect(
                lines([read([EndpointGroup(endpoints: endpoints, ports: ports)])]) == [
                    "u web shop 10.0.0.1 tcp kubernetes", "u-ipv6 web shop fd00::1 tcp kubernetes",
                ])
        }
        // A pod that lacks the service's named target port receives no traffic.
        let port = EndpointPort(number: 80, transport: "TCP")
        let served = EndpointGroup(endpoints: [Endpoint(address: "10.0.0.3")], ports: [port])
        #expect(read([EndpointGroup(endpoints: endpoints), served]).items.map(\.id) == ["10.0.0.3-80"])
    }

    @Test(
        "Host names and all names of a port are stored with the instance",
        arguments: [
            #""addressType":"IPv4","endpoints":[{"addresses":["10.0.0.1"],"hostname":"db-0"}],PORTS"#,
            #""subsets":[{"addresses":[{"ip":"10.0.0.1","hostname":"db-0"}],PORTS}]"#,
        ])
    func hostAndPortNames(_ fields: String) throws {
        let ports = #""ports":[{"name":"sql","port":1,"protocol":"TCP"},{"name":"pg","port":1,"protocol":"TCP"}]"#
        var reader = JSONReader(Array("{\(fields.replacing("PORTS", with: ports))}".utf8))
        let extras = read(try KubernetesObject(&reader).groups).items.compactMap(\.registration.instance?.extra)
        #expect(
            extras.map { String(decoding: $0, as: UTF8.self) } == [
                #"{"kubernetes_namespace":"shop","kubernetes_hostname":"db-0","kubernetes_ports":["pg","sql"]}"#
            ])
    }

    @Test func anEndpointHasItsZoneInTheRegionOfTheNode() throws {
        let endpoints = #"[{"addresses":["10.0.0.1"],"zone":"eu-west-1a"},{"addresses":["10.0.0.2"],"zone":null}]"#
        var reader = JSONReader(Array(#"{"addressType":"IPv4","endpoints":\#(endpoints)}"#.utf8))
        let reading = read(try KubernetesObject(&reader).groups).withDefault(region: "eu")
        #expect(reading.items.map { $0.registration.instance?.locality?.description } == ["eu/eu-west-1a", nil])
    }

    @Test("A service without endpoints exists, so that it reserves its name")
    func emptyServices() throws {
        let rules = KubernetesRules()
        var cache = KubernetesCache(rules)
        let metadata = #""metadata":{"namespace":"shop","name":"api","labels":{"kubernetes.io/service-name":"api"}}"#
        let name = ObjectName(namespace: "shop", name: "api")
        for kind in [KubernetesCache.Kind.services, .endpoints] {
            var reader = JSONReader(Array(#"{\#(metadata),"addressType":"IPv4","endpoints":null}"#.utf8))
            let object = try rules.decoder(kind)(&reader)
            let (added, readings) = (cache.take(kind, object, isGone: false), cache.readAll())
            #expect(added == [name] && cache.services == [name] && readings.isEmpty)
            let removed = cache.take(kind, object, isGone: true)
            #expect(removed == [name] && !cache.contains(service: name))
        }
    }

    // MARK: Pods

    @Test("A pod with more labels or larger annotations than a registration can hold is registered without them")
    func largePods() throws {
        var data = KubernetesObject.Metadata()
        data.labels = (100..<170).map { ("l\($0)", "x") }
        // The quotes double in size when they are escaped.
        data.annotations = [("note", String(repeating: "\"", count: 40_000)), ("team", "green")]
        let pod = KubernetesRules(tags: .labels).pod(data)
        #expect(pod.tags.count == 70 && pod.metadata == Array(#"{"team":"green"}"#.utf8))
        let group = EndpointGroup(endpoints: [Endpoint(address: "10.0.0.1", pod: "web-0")])
        let start = "shop/web: pod web-0 exceeds the registration limits; dropped "
        #expect(read([group], pods: ["web-0": pod]).warnings == [start + "the annotation note"])
        data.labels = (1_000..<2_000).map { ("l\($0)", String(repeating: "x", count: 42)) }
        data.annotations = []
        let crowded = KubernetesRules(tags: .labels).pod(data)
        #expect(
            read([group], pods: ["web-0": crowded]).warnings == [start + "all but the first 992 of its 1000 labels"])
    }

    @Test(
        "The version tag comes from a label or from the controller's name",
        arguments: [
            ("web-v1-66b6c48dd5-abc12", ["pod-template-hash": "66b6c48dd5"], "v1", "v1"),
            ("web-v1-66b6c48dd5-abc12", [:], "66b6c48dd5", "66b6c48dd5"),
            ("web-v2-def34", ["version": "2"], "2", "v2"),
            ("web-v2-def34", ["version": "2", "app.kubernetes.io/version": "2.1"], "2.1", "v2"),
            ("web-v2-def34", ["version": ""], "v2", "v2"),
            ("cart-0", [:], "cart", "cart"), ("cart", [:], "cart", "cart"), ("-", [:], "-", "-"),
        ])
    func versions(_ name: String, _ labels: [String: String], _ merged: String, _ version: String) {
        var data = KubernetesObject.Metadata()
        data.name = name
        data.labels = labels.map { ($0, $1) }
        #expect(KubernetesRules(tags: .merged).pod(data).tags == [merged, "kubernetes"])
        #expect(KubernetesRules(tags: .version).pod(data).tags == [version, "kubernetes"])
        #expect(KubernetesRules(tags: .labels).pod(data).tags == labels.map { "\($0)=\($1)" }.sorted())
    }

    @Test(
        "The version tag of an unknown pod is derived from its name",
        arguments: [
            ("web-v1-66b6c48dd5-abc12", "v1"), ("web-v1-abc12", "v1"), ("web-20240101-abc12", "20240101"),
            ("web-7d4f-x", "7d4f"),
        ])
    func unknownPods(_ name: String, _ expected: String) {
        let endpoint = Endpoint(address: "10.0.0.1", targetID: "u", pod: name)
        let group = EndpointGroup(endpoints: [endpoint], ports: [EndpointPort(number: 80, transport: "TCP")])
        func tags(_ tags: KubernetesRules.Tags, _ pods: [String: KubernetesRules.Pod] = [:]) -> [String]? {
            read([group], rules: KubernetesRules(tags: tags), pods: pods).items.first?.registration.instance?.tags
        }
        #expect(tags(.merged) == [expected, "kubernetes"])
        #expect(tags(.labels) == [])
        // Another pod had the same name.
        #expect(tags(.merged, [name: .init(id: "v", tags: ["old"], metadata: nil)]) == [expected, "kubernetes"])
        #expect(tags(.merged, [name: .init(id: "u", tags: ["new"], metadata: nil)]) == ["new"])
    }

    @Test(
        "Annotations become metadata if they have no domain or match a configured prefix",
        arguments: [
            (KubernetesRules.Tags.merged, [], #"{"team":"green"}"#),
            (.merged, ["prometheus.io/"], #"{"prometheus.io/port":"1","team":"green"}"#),
            (.labels, [], #"{"cni.example/ip":"x","prometheus.io/port":"1","team":"green"}"#),
        ])
    func annotations(_ tags: KubernetesRules.Tags, _ beginnings: [String], _ expected: String) {
        var data = KubernetesObject.Metadata()
        data.annotations = [("team", "green"), ("prometheus.io/port", "1"), ("cni.example/ip", "x")]
        let pod = KubernetesRules(tags: tags, annotations: beginnings).pod(data)
        #expect(pod.metadata.map { String(decoding: $0, as: UTF8.self) } == expected)
    }

    // MARK: Changes

    @Test("A pod or service change reports only the services that it affects")
    func changes() throws {
        let rules = KubernetesRules()
        var cache = try RecordedCluster.cache("list-endpoints", rules)
        _ = cache.readAll()
        func changedServices(_ text: String, _ kind: KubernetesCache.Kind) throws -> [String] {
            switch try KubernetesWatchEvent(parsing: Array(text.utf8), decode: rules.decoder(kind)) {
            case .changed(let object, _): cache.readChanges(cache.take(kind, object, isGone: false)).map(\.id)
            case .deleted(let object, _): cache.readChanges(cache.take(kind, object, isGone: true)).map(\.id)
            default: ["?"]
            }
        }
        let pod = #""metadata":{"namespace":"shop","name":"cart-0","uid":"d676d0cc-050a-4119-a6d7-f79801178def""#
        let labelled = #"{ "type" : "MODIFIED" , "object":{\#(pod),"labels":{"version":"3"}}}}"#
        #expect(try changedServices(labelled, .pods) == ["shop/cart"])
        #expect(try changedServices(labelled.replacing("}}}", with: #"},"annotations":{"a/b":"c"}}}"#), .pods) == [])
        #expect(try changedServices(#"{"type":"DELETED","object":{\#(pod)}}}"#, .pods) == ["shop/cart"])
        #expect(
            try changedServices(#"{"type":"ADDED","object":{"metadata":{"namespace":"x","name":"cart-0"}}}"#, .pods)
                == [])

        let service = #"{"type":"MODIFIED","object":{"metadata":{"namespace":"default","name":"helloworld"},"spec":{"#
        #expect(
            try changedServices(service + #""publishNotReadyAddresses":true}}}"#, .services) == ["default/helloworld"])
        #expect(lines(cache.readAll().values).count == 8)
        #expect(try changedServices(service + #""publishNotReadyAddresses":true}}}"#, .services) == [])
        #expect(try changedServices(service + #""ports":[]}}}"#, .services) == ["default/helloworld"])
    }
}

extension [String: SourceReading] {
    /// Applies a change as `SourceFollower` does.
    fileprivate mutating func take(_ cache: inout KubernetesCache, _ object: KubernetesCache.Object, isGone: Bool) {
        for (id, reading) in cache.readChanges(cache.take(.endpoints, object, isGone: isGone)) { self[id] = reading }
    }
}
