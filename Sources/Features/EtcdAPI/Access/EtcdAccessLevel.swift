/// The access level that a gRPC method or HTTP path requires. `open` means that no authentication is required.
enum EtcdAccessLevel {
    case open, tenant, operators

    /// The access level of a gRPC method.
    init(service: Substring, method: Substring) {
        switch (service, method) {
        case ("grpc.health.v1.Health", _), ("etcdserverpb.Auth", "Authenticate"), ("etcdserverpb.Auth", "AuthStatus"):
            self = .open
        case ("etcdserverpb.Cluster", "MemberList"): self = .tenant
        case ("etcdserverpb.Cluster", _), ("etcdserverpb.Maintenance", _), ("etcdserverpb.Auth", _): self = .operators
        default: self = .tenant
        }
    }

    /// The access level of an HTTP path. Gateway paths are checked later, as the gRPC methods that they call.
    init(path: [UInt8]) {
        func begins(_ text: String) -> Bool { path.starts(with: text.utf8) }
        if path.elementsEqual("/version".utf8) || path.elementsEqual("/health".utf8) || V3Gateway.serves(path) {
            self = .open
        } else {
            self = begins("/v2/keys") || begins("/v2/machines") || begins("/v2/members") ? .tenant : .operators
        }
    }
}
