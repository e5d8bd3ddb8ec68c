import CXDP
import DNSWire
import Glibc
import NIOCore
import Synchronization

/// A network interface whose DNS queries bypass the kernel's network stack through one AF_XDP socket per receive queue.
/// All other traffic takes the normal path, as do queries on a queue without a socket.
/// SAFETY: `program` holds open descriptors and is used only under the lock.
@safe
final class XDPInterface: Sendable {
    private struct State {
        /// Nil after `detach`, and while the interface does not exist.
        var program: cxdp_program?
        var index: UInt32 = 0
        var endpoints: Set<LocalEndpoint> = []
        var isZeroCopy = false
    }

    let name: String
    /// The name shown to operators in lists of addresses.
    var label: String { "\(name) (AF_XDP)" }
    private let ordinary: OrdinarySockets
    private let state = Mutex(State())
    private let taken = Atomic<UInt64>(0)
    private let lost = Atomic<UInt64>(0)

    /// Attaches the XDP program for all endpoints that the ordinary sockets listen on.
    init(name: String, ordinary: OrdinarySockets) throws(SystemCallError) {
        self.name = name
        self.ordinary = ordinary
        try state.withLock { state throws(SystemCallError) in try Self.attach(name, &state) }
        refresh()
    }

    deinit { detach() }

    /// Detaches the XDP program. The kernel also does this when the process exits.
    func detach() {
        state.withLock { state in
            if var program = state.program { unsafe cxdp_detach(&program) }
            state.program = nil
            state.endpoints = []
        }
    }

    /// The number of receive queues, which limits the number of useful threads.
    var queueCount: Int { state.withLock { Int($0.program?.queues ?? 0) } }

    /// Whether any DNS endpoint may be reachable through this interface.
    var hasEndpoints: Bool { ordinary.hasWildcard || !state.withLock { $0.endpoints.isEmpty } }

    /// The XDP mode, as shown to operators.
    var mode: String {
        let (isNative, isZeroCopy) = state.withLock { (($0.program?.is_native ?? 0) != 0, $0.isZeroCopy) }
        return "\(isNative ? "native" : "generic") mode, \(isZeroCopy ? "zero-copy" : "copying")"
    }

    /// The number of queries received and packets lost.
    var counts: (taken: UInt64, lost: UInt64) { (taken.load(ordering: .relaxed), lost.load(ordering: .relaxed)) }

    func count(taken count: Int) { taken.add(UInt64(truncatingIfNeeded: count), ordering: .relaxed) }
    func count(lost count: UInt64) { lost.add(count, ordering: .relaxed) }

    /// Opens the socket of a queue. Reattaches the program if the interface has been recreated.
    func open(queue: UInt32) throws(SystemCallError) -> XDPSocket {
        let socket = try state.withLock { state throws(SystemCallError) -> XDPSocket in
            if unsafe if_nametoindex(name) != state.index || state.program == nil { try Self.attach(name, &state) }
            var failure = unsafe cxdp_failure()
            guard var program = state.program, let socket = unsafe cxdp_open(&program, state.index, queue, &failure)
            else { throw unsafe SystemCallError(failure) }
            let opened = unsafe XDPSocket(socket, of: self, state.index, ordinary)
            state.isZeroCopy = opened.isZeroCopy
            return opened
        }
        refresh()
        return socket
    }

    private static func attach(_ name: String, _ state: inout State) throws(SystemCallError) {
        if var old = state.program { unsafe cxdp_detach(&old) }
        state.program = nil
        state.endpoints = []
        state.index = unsafe if_nametoindex(name)
        guard state.index != 0 else { throw SystemCallError(call: "if_nametoindex", code: errno) }
        var program = cxdp_program()
        var failure = unsafe cxdp_failure()
        guard unsafe cxdp_attach(&program, state.index, &failure) == 0 else { throw unsafe SystemCallError(failure) }
        state.program = program
    }

    /// Updates the program with the interface's current addresses. Called once a second; until then, queries to a new
    /// address take the normal path.
    func refresh() {
        var own: [IPAddress] = []
        if ordinary.hasWildcard {
            guard let devices = try? System.enumerateDevices() else { return }
            let index = state.withLock { Int($0.index) }
            own = devices.filter { $0.interfaceIndex == index }.map { IPAddress($0.address) }
        }
        let wanted = ordinary.endpoints(at: own)
        state.withLock { state in
            guard var program = state.program else { return }
            for endpoint in state.endpoints.symmetricDifference(wanted) {
                let isWanted = wanted.contains(endpoint)
                var address = endpoint.address.bits.bigEndian
                let result = unsafe withUnsafeBytes(of: &address) { bytes in
                    unsafe cxdp_set_redirect(
                        &program, bytes.baseAddress?.assumingMemoryBound(to: UInt8.self), endpoint.port,
                        isWanted ? 1 : 0)
                }
                // A failed update is retried on the next refresh. Until then, the endpoint takes the normal path.
                if result == 0, isWanted { state.endpoints.insert(endpoint) } else { state.endpoints.remove(endpoint) }
            }
        }
    }
}

extension SystemCallError {
    fileprivate init(_ failure: cxdp_failure) {
        // SAFETY: the text is a constant of CXDP.
        unsafe self.init(call: String(cString: failure.call), code: failure.code)
    }
}
