import JSON
import Testing

@testable import RegistryStore

/// The JSON formats of checks, drains and policies, and the stored form of health.
struct HealthFormatTests {
    private static let checks = """
        [{"type":"https","host":"a.example","port":8443,"path":"/up?x=1","method":"post","body":"{}",\
        "headers":{"A":["1","2"],"Host":"b"},"expected_status":[204,"300-399"],"follow_redirects":false,\
        "tls_server_name":"c","tls_skip_verify":true,"interval":"1500ms","timeout":"1s","rise":2,"fall":3},\
        {"type":"tcp","interval":"2s"},{"type":"tcp","port":null},{"type":"grpc","service":"a.B","tls":true},\
        {"id":"job","type":"ttl","ttl":"1m"}]
        """

    @Test("Checks get default IDs and timeouts, and round-trip through their JSON form")
    func checkRoundTrip() throws {
        let checks = try HealthCheck.parse(Self.checks)
        #expect(checks.map(\.id) == ["https", "tcp", "tcp-2", "grpc", "job"])
        #expect(checks[0].method == "POST" && checks[0].expectedStatuses == [204...204, 300...399])
        #expect(checks[1].timeout == .seconds(1) && checks[2].timeout == .seconds(5))
        #expect(try HealthCheck.list(from: .array(checks.map(\.json))) == checks)
        #expect(try HealthCheck.parse("null").isEmpty)
    }

    @Test(
        "An invalid check is rejected with its location",
        arguments: [
            ("{}", "checks"), ("[1]", "checks[0]"), (#"[{"type":"script"}]"#, "checks[0].type"),
            (#"[{"type":"tcp","path":"/"}]"#, "checks[0]"), (#"[{"type":"tcp","port":0}]"#, "checks[0].port"),
            (#"[{"type":"tcp","interval":10}]"#, "checks[0].interval"),
            (#"[{"type":"tcp","interval":"1ms"}]"#, "checks[0].interval"),
            (#"[{"type":"tcp","timeout":"31s"}]"#, "checks[0].timeout"),
            (#"[{"type":"tcp","fall":0}]"#, "checks[0].fall"), (#"[{"type":"ttl"}]"#, "checks[0].ttl"),
            (#"[{"type":"http","path":"up"}]"#, "checks[0].path"),
            (#"[{"type":"http","method":"GET /"}]"#, "checks[0].method"),
            (#"[{"type":"http","headers":{"A":"1\r\nB: 2"}}]"#, "checks[0].headers.A"),
            (#"[{"type":"http","headers":{"Content-Length":"5"}}]"#, "checks[0].headers"),
            (#"[{"type":"http","expected_status":"300-200"}]"#, "checks[0].expected_status"),
            (#"[{"type":"grpc","tls_skip_verify":true}]"#, "checks[0].tls"),
            (#"[{"type":"tcp"},{"type":"http","id":"tcp"}]"#, "checks[1].id"),
        ])
    func invalidCheck(json: String, location: String) {
        #expect(Self.field(of: refusal { _ = try HealthCheck.parse(json) }) == location)
    }

    @Test("An instance has at most 16 checks")
    func checkCount() throws {
        func list(_ count: Int) -> String {
            "[" + [String](repeating: #"{"type":"tcp"}"#, count: count).joined(separator: ",") + "]"
        }
        #expect(try HealthCheck.parse(list(16)).count == 16)
        #expect(Self.field(of: refusal { _ = try HealthCheck.parse(list(17)) }) == "checks")
    }

    @Test("A policy round-trips, and its key ignores case")
    func policyRoundTrip() throws {
        let json = #"{"fail_open":50,"failover":true,"weighted":true,"max_answers":2}"#
        #expect(text(try RoutingPolicy(JSONValue.parse(Array(json.utf8))).json.serialized()) == json)
        #expect(RoutingPolicy.service(ofKey: RoutingPolicy.key(of: "My/Web")) == "my/web")
    }

    @Test(
        "An invalid policy is rejected with its location",
        arguments: [
            ("[]", "policy"), (#"{"weights":true}"#, "policy"), (#"{"fail_open":101}"#, "fail_open"),
            (#"{"max_answers":0}"#, "max_answers"), (#"{"failover":1}"#, "failover"),
        ])
    func invalidPolicy(json: String, location: String) {
        #expect(Self.field(of: refusal { _ = try RoutingPolicy(JSONValue.parse(Array(json.utf8))) }) == location)
    }

    @Test("Drain records round-trip through the store", arguments: ["a/b:c", "10.0.0.1", "2001:db8::1", "db.example"])
    func drainRoundTrip(name: String) throws {
        let store = try Fixture()
        let namespace = Namespace.default.with(.health)
        for target in [DrainRecord.Target.instance(id: name), .host(ServiceHost(text: name))] {
            var record = DrainRecord(target, reason: "a \"b\"\n", since: 3)
            record.absentSince = 9
            try store.put(target.key, text(record.value), namespace: namespace)
            #expect(store.entry(target.key, namespace: namespace).flatMap { DrainRecord($0) } == record)
        }
    }

    @Test("Health round-trips through rows, frames and SkyDNS values", arguments: [nil, #"{"a":[1,"}"]}"#])
    func storedRoundTrip(extra: String?) throws {
        let health = InstanceHealth(
            checks: try HealthCheck.parse(Self.checks),
            results: [.tcp(.critical, output: "ä \"\u{1}\n"), .pending(HealthCheck(id: "job", kind: .ttl), since: 7)],
            node: "n", localRegistrant: "proof", drain: Drain(reason: "r", since: 2, host: "10.0.0.1"))
        let registration = Registration.checked(status: "up", extra: extra, health: health)
        var decoded = [try SkyDNSMessage.decode(SkyDNSMessage.encode(registration))]
        for format in [RegistrationFormat.row, .frame] {
            var writer = ByteWriter()
            writer.registration(registration, as: format)
            var reader = ByteReader(writer.bytes)
            decoded.append(try reader.registration(as: format))
        }
        for copy in decoded {
            #expect(copy.hasSameBytes(as: registration))
            #expect(copy.instance?.health == health)
            #expect(copy.instance?.extra.map(text) == extra)
            #expect(copy.instance?.status == "OUT_OF_SERVICE" && copy.instance?.ownerStatus == "up")
            #expect(copy.withHealth(nil) == .checked(status: "up", extra: extra, health: nil))
        }
    }

    @Test("A status that was set through an earlier version becomes the owner's")
    func statusFromEarlierVersion() throws {
        let stored = Registration.checked(health: InstanceHealth(results: [.tcp(.critical)])).instance?.storedExtra
        let changed = InstanceAttributes(
            service: "web", id: "i", tags: [], status: "STARTING", endpointType: "tcp", endpoint: "a:1", metadata: nil,
            storedExtra: stored, origin: "eureka")
        #expect(changed.ownerStatus == "STARTING" && changed.withHealth(nil).status == "STARTING")
    }

    @Test("A client cannot write the health field itself")
    func reservedField() throws {
        let store = try Fixture()
        let forged = Registration.checked(extra: #"{"_regdns":{"status":"UP"}}"#, health: nil)
        #expect(Self.field(of: refusal { try store.register(forged) }) == "extra")
    }

    @Test("The reason why an instance does not resolve names the check, the drain or the owner's status")
    func unresolvedReason() {
        func reason(_ result: CheckResult, status: String = "UP", drain: Drain? = nil) -> String? {
            Registration.checked(status: status, health: InstanceHealth(results: [result], drain: drain))
                .unresolvedReason
        }
        #expect(reason(.tcp(.warning)) == nil)
        #expect(reason(.tcp(.critical, output: "refused\nmore")) == "check tcp is critical: refused")
        #expect(reason(.pending(.tcp, since: 0)) == "check tcp has not passed yet")
        #expect(reason(.tcp(.critical), status: "STARTING") == "status is STARTING, and only UP instances resolve")
        #expect(reason(.tcp(.passing), drain: Drain(reason: "deploy", since: 0)) == "the instance is drained: deploy")
        #expect(reason(.tcp(.passing), drain: Drain(reason: "", since: 0, host: "a")) == "host a is drained")
    }

    private static func field(of error: RegistryError?) -> String? {
        guard case .invalid(let field, _, _)? = error else { return nil }
        return field
    }
}
