import Basics
import HTTPServer
import RegistryStore

/// An instance, key or definition, and the requests that write and read it through one API.
struct ClusterResource {
    enum API: CaseIterable {
        case http, consulKV, etcdV3, definitions, consulService, etcdV2, eureka
    }

    let api: API
    /// Digits only, because Eureka changes the case of letters.
    let service: String
    let id: String
    /// The key in the store, for the APIs that register SkyDNS names.
    let key: [UInt8]
    /// Nil for a permanent entry. Eureka has none, so its default is a lease that outlasts the run.
    let leaseSeconds: Int64?

    init(_ api: API, service: Int, id: String, leaseSeconds: Int64? = nil, layout: KeyLayout) {
        self.api = api
        self.service = "\(service)"
        self.id = id
        key = layout.primaryKey(service: "\(service)", id: api == .eureka ? "\(service):\(id)" : id)
        self.leaseSeconds = leaseSeconds ?? (api == .eureka ? 3_600 : nil)
    }

    private var path: String {
        switch api {
        case .http: "/api/v1/instances/\(id)"
        case .eureka: "/eureka/apps/\(service)/\(id)"
        case .consulService: "/v1/catalog/service/\(service)"
        case .consulKV: "/v1/kv/\(id)"
        case .etcdV2: "/v2/keys" + String(decoding: key, as: UTF8.self)
        case .etcdV3: "/v3/kv"
        case .definitions: "/api/v1/definitions/\(id)"
        }
    }

    // MARK: Requests

    func put(_ value: Int) -> HTTPCall {
        let host = Self.host(value)
        switch api {
        case .http:
            let lease = leaseSeconds.map { #""ttl":\#($0)"# } ?? #""lease":"never""#
            let endpoint = #""endpoint":{"type":"tcp","value":"\#(host):80"}"#
            let body = #"{"service_name":"\#(service)","instance_id":"\#(id)",\#(lease),\#(endpoint)}"#
            return Self.request(.post, "/api/v1/instances", body)
        case .eureka:
            let body = """
                {"instance":{"instanceId":"\(id)","app":"\(service)","hostName":"\(host)","ipAddr":"\(host)",\
                "vipAddress":"vip","status":"UP","port":{"$":80,"@enabled":"true"},"dataCenterInfo":{"name":"MyOwn"},\
                "leaseInfo":{"durationInSecs":\(leaseSeconds ?? 0)}}}
                """
            return Self.request(.post, "/eureka/apps/\(service)", body)
        case .consulService:
            let instance = #"{"ID":"\#(id)","Service":"\#(service)","Address":"\#(host)","Port":80}"#
            let body = #"{"Node":"machine","Address":"192.0.2.1","Service":\#(instance)}"#
            return Self.request(.put, "/v1/catalog/register", body)
        case .consulKV, .definitions: return Self.request(.put, path, Self.record(value))
        case .etcdV2:
            let form = "value=\(Self.record(value))" + (leaseSeconds.map { "&ttl=\($0)" } ?? "")
            return Self.request(.put, path, form, type: "application/x-www-form-urlencoded")
        case .etcdV3:
            let body = #"{"key":"\#(Base64Text.encode(key))","value":"\#(Base64Text.encode(Self.record(value).utf8))"}"#
            return Self.request(.post, path + "/put", body)
        }
    }

    var delete: HTTPCall {
        switch api {
        case .consulService: Self.request(.put, "/v1/catalog/deregister", #"{"Node":"machine","ServiceID":"\#(id)"}"#)
        case .etcdV3: Self.request(.post, path + "/deleterange", #"{"key":"\#(Base64Text.encode(key))"}"#)
        default: Self.request(.delete, path)
        }
    }

    var get: HTTPCall {
        switch api {
        case .consulKV: Self.request(.get, path + "?raw")
        case .etcdV3: Self.request(.post, path + "/range", #"{"key":"\#(Base64Text.encode(key))"}"#)
        default: Self.request(.get, path)
        }
    }

    /// For the HTTP API and Eureka.
    var heartbeat: HTTPCall { Self.request(.put, api == .http ? path + "/heartbeat" : path) }

    /// Whether the body of a response to `get` contains this value.
    func isShown(_ value: Int, in body: [UInt8]) -> Bool {
        let text = api == .etcdV3 ? Base64Text.encode(Self.record(value).utf8) : Self.host(value)
        return body.firstRange(of: Array(text.utf8)) != nil
    }

    private static func host(_ value: Int) -> String { "10.\(value / 256 % 256).\(value % 256).7" }

    private static func record(_ value: Int) -> String { #"{"host":"\#(host(value))"}"# }

    static func request(
        _ method: RequestMethod, _ target: String, _ body: String = "", type: String = "application/json"
    ) -> HTTPCall {
        HTTPCall(
            method: method, target: target,
            headers: [.host: "localhost", .accept: "application/json", .contentType: type], body: Array(body.utf8))
    }
}
