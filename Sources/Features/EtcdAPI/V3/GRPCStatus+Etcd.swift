import GRPC
import RegistryStore

/// The v3 errors, with the messages of etcd 3.4 (etcdserver/api/v3rpc/rpctypes/error.go).
extension GRPCStatus {
    static let emptyKey = GRPCStatus(.invalidArgument, "etcdserver: key is not provided")
    static let keyNotFound = GRPCStatus(.invalidArgument, "etcdserver: key not found")
    static let valueProvided = GRPCStatus(.invalidArgument, "etcdserver: value is provided")
    static let leaseProvided = GRPCStatus(.invalidArgument, "etcdserver: lease is provided")
    static let tooManyOperations = GRPCStatus(
        .invalidArgument, "etcdserver: too many operations in txn request")
    static let duplicateKey = GRPCStatus(.invalidArgument, "etcdserver: duplicate key given in txn request")
    static let requestTooLarge = GRPCStatus(.invalidArgument, "etcdserver: request is too large")
    static let compacted = GRPCStatus(.outOfRange, "etcdserver: mvcc: required revision has been compacted")
    static let futureRevision = GRPCStatus(.outOfRange, "etcdserver: mvcc: required revision is a future revision")
    static let noSpace = GRPCStatus(.resourceExhausted, "etcdserver: mvcc: database space exceeded")
    static let leaseNotFound = GRPCStatus(.notFound, "etcdserver: requested lease not found")
    static let leaseExists = GRPCStatus(.failedPrecondition, "etcdserver: lease already exists")
    static let leaseTooLong = GRPCStatus(.outOfRange, "etcdserver: too large lease TTL")
    static let leaseOnAnotherNode = GRPCStatus(
        .unavailable, "regdns: lease not found on this node; it may belong to another node")
    static let authenticationOff = GRPCStatus(
        .failedPrecondition, "etcdserver: authentication is not enabled")
    static let userNotFound = GRPCStatus(.failedPrecondition, "etcdserver: user name not found")
    static let roleNotFound = GRPCStatus(.failedPrecondition, "etcdserver: role name not found")
    static let defaultTenantOnly = GRPCStatus(
        .failedPrecondition,
        "regdns: with --store etcd, the v3 API serves only the default namespace; use the v2 API or the HTTP API")
    static let locksRefused = GRPCStatus(.failedPrecondition, ComparisonRule.lockRejectionMessage)
    static let comparisonRefused = GRPCStatus(.failedPrecondition, ComparisonRule.rejectionMessage)

    /// Converts a store error to a v3 status.
    init(_ error: RegistryError) {
        switch error {
        case .notFound, .preconditionFailed: self = .keyNotFound
        case .unknownLease: self = .leaseNotFound
        case .leaseExists: self = .leaseExists
        case .compacted: self = .compacted
        case .futureRevision: self = .futureRevision
        case .limitExceeded("value_bytes", _, _), .limitExceeded("intents", _, _): self = .requestTooLarge
        case .limitExceeded("memory_bytes", _, _), .limitExceeded("entries", _, _): self = .noSpace
        case .limitExceeded where error.memoryLimitText != nil:
            self.init(.resourceExhausted, "\(Self.noSpace.message): \(error.memoryLimitText ?? "")")
        case .limitExceeded("lease_milliseconds", _, _): self = .leaseTooLong
        case .limitExceeded("key_bytes", let value, let maximum):
            self.init(.invalidArgument, "regdns: the key is \(value) bytes long; the limit is \(maximum)")
        case .limitExceeded(let limit, let value, let maximum):
            self.init(.resourceExhausted, "regdns: \(limit): \(value) would exceed the limit of \(maximum)")
        case .invalid(let field, let value, let expected):
            self.init(.invalidArgument, "regdns: \(field): \(value): expected \(expected)")
        case .denied(let reason): self.init(.permissionDenied, "etcdserver: permission denied: \(reason)")
        case .unavailable(let reason, _): self.init(.unavailable, "regdns: \(reason)")
        }
    }
}
