import GRPC
import NIOCore
import RegistryStore
import Synchronization

/// A late-bound, weak reference to `EtcdTenants`, which is created from the default tenant's handler and therefore
/// after it.
final class TenantHandlers: Sendable {
    private struct WeakReference {
        weak var tenants: EtcdTenants?
    }

    private let reference = Mutex(WeakReference())

    var tenants: EtcdTenants? {
        get { reference.withLock { $0.tenants } }
        set { reference.withLock { $0.tenants = newValue } }
    }

    /// Returns a tenant's handler, which is not evicted while the result is retained. Returns nil for the default
    /// tenant.
    func handlerReference(for namespace: Namespace) throws(GRPCStatus) -> EtcdTenants.HandlerReference? {
        guard !namespace.hasSameTenant(as: .default) else { return nil }
        guard let tenants else { throw .permissionDenied }
        return try tenants.handlerReference(for: namespace)
    }
}

/// A stream handler that keeps its tenant's handler from being evicted.
final class TenantStream: GRPCStreamHandler {
    private let inner: any GRPCStreamHandler
    private let reference: EtcdTenants.HandlerReference

    init(_ inner: any GRPCStreamHandler, _ reference: EtcdTenants.HandlerReference) {
        self.inner = inner
        self.reference = reference
    }

    func received(_ message: ByteBuffer) { inner.received(message) }
    func endOfRequests() { inner.endOfRequests() }
    func becameWritable() { inner.becameWritable() }
    func closed() { inner.closed() }
}
