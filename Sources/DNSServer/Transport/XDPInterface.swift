import CXDP
import Glibc
import NIOCore
import Synchronization

/// A network interface whose DNS questions come past the kernel's IP and UDP, to sockets of AF_XDP: one for each of its
/// receive queues. All else that arrives there takes its ordinary way, as do the questions of a queue without a socket.
///
/// SAFETY: the invariant of this file: `program` holds open descriptors, and is used under the lock alone.
@safe
final class XDPInterface: Sendable {
    private struct State {
        /// Nil after `detach`, and while the interface is away.
        var program: cxdp_program?
        var index: UInt32 = 0
        var places: Set<AskedPlace> = []
        var isZeroCopy = false
    }

    let name: String
    /// The same for operators, who see it beside addresses.
    var place: String { "\(name) (AF_XDP)" }
    private let ordinary: OrdinarySockets
    private let state = Mutex(State())
    private let taken = Atomic<UInt64>(0)
    private let lost = Atomic<UInt64>(0)

    /// Puts the program there, for all places where the ordinary sockets are asked.
    init(name: String, ordinary: OrdinarySockets) throws(SystemCallError) {
        self.name = name
        self.ordinary = ordinary
        try state.withLock { state throws(SystemCallError) in try Self.attach(name, &state) }
        refresh()
    }

    deinit { detach() }

    /// Leaves the interface as it was. Without this the end of the process does so.
    func detach() {
        state.withLock { state in
            if var program = state.program { unsafe cxdp_detach(&program) }
            state.program = nil
            state.places = []
        }
    }

    /// Threads that can be of use.
    var queueCount: Int { state.withLock { Int($0.program?.queues ?? 0) } }

    /// Whether it has any place to be asked at.
    var isAsked: Bool { ordinary.hasWildcard || !state.withLock { $0.places.isEmpty } }

    /// For operators.
    var mode: String {
        let (isNative, isZeroCopy) = state.withLock { (($0.program?.is_native ?? 0) != 0, $0.isZeroCopy) }
        return "\(isNative ? "native" : "generic") mode, \(isZeroCopy ? "zero-copy" : "copying")"
    }

    /// Questions that came this way, and packets lost on it.
    var counts: (taken: UInt64, lost: UInt64) { (taken.load(ordering: .relaxed), lost.load(ordering: .relaxed)) }

    func count(taken count: Int) { taken.add(UInt64(truncatingIfNeeded: count), ordering: .relaxed) }
    func count(lost count: UInt64) { lost.add(count, ordering: .relaxed) }

    /// Opens the socket of a queue. Where the interface has been made anew, the program is put there again.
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
        state.places = []
        state.index = unsafe if_nametoindex(name)
        guard state.index != 0 else { throw SystemCallError(call: "if_nametoindex", code: errno) }
        var program = cxdp_program()
        var failure = unsafe cxdp_failure()
        guard unsafe cxdp_attach(&program, state.index, &failure) == 0 else { throw unsafe SystemCallError(failure) }
        state.program = program
    }

    /// Follows the interface's addresses, once a second. Until then questions to a new one take the ordinary way.
    func refresh() {
        var own: [ClientAddress] = []
        if ordinary.hasWildcard {
            guard let devices = try? System.enumerateDevices() else { return }
            let index = state.withLock { Int($0.index) }
            own = devices.filter { $0.interfaceIndex == index }.map { ClientAddress($0.address) }
        }
        let wanted = ordinary.places(at: own)
        state.withLock { state in
            guard var program = state.program else { return }
            for place in state.places.symmetricDifference(wanted) {
                let isWanted = wanted.contains(place)
                var address = place.address.bits.bigEndian
                let result = unsafe withUnsafeBytes(of: &address) { bytes in
                    unsafe cxdp_ask(
                        &program, bytes.baseAddress?.assumingMemoryBound(to: UInt8.self), place.port, isWanted ? 1 : 0)
                }
                // What fails is tried again with the next change; until then it takes the ordinary way.
                if result == 0, isWanted { state.places.insert(place) } else { state.places.remove(place) }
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
