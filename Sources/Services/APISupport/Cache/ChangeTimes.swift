import Basics
import RegistryStore
import Synchronization

/// Records when each `ResponseSources.Part` last changed, as a count of the registry's batches.
///
/// It observes the registry, so a write has been recorded before its client gets the response. Parts share a fixed
/// number of slots by their hash, and a collision only makes a response be built again.
final class ChangeTimes: RegistryObserver {
    private struct State {
        var now: UInt64 = 0
        /// The last change that affected all parts.
        var ofAll: UInt64 = 0
        /// Empty until the first change.
        var bySlot: [UInt64] = []

        mutating func record(_ part: ResponseSources.Part) {
            if bySlot.isEmpty { bySlot = Array(repeating: 0, count: slotCount) }
            bySlot[Int(slot(of: part))] = now
        }
    }

    private static let slotCount: Int = 16_384

    private let state: Mutex<State> = Mutex(State())

    static func slot(of part: ResponseSources.Part) -> UInt16 {
        var hash = KeyedHash(.shared)
        switch part {
        case .namespace(let namespace): hash.append(namespace.text)
        case .service(let namespace, let name):
            hash.append(namespace.text)
            // Equivalent spellings have the same `hashValue`, and may be listed together.
            hash.append(UInt64(truncatingIfNeeded: name.hashValue))
        case .key(let namespace, let key):
            hash.append(namespace.text)
            hash.append(key.span)
        case .folder(let namespace, let prefix):
            hash.append(namespace.text)
            hash.append(prefix.span)
        }
        return UInt16(hash.value() % UInt64(slotCount))
    }

    var now: UInt64 { state.withLock { $0.now } }
    var nowIfUnlocked: UInt64? { state.withLock(mayWait: false) { $0.now } }

    func isUnchanged(_ sources: ResponseSources, mayWait: Bool) -> Bool {
        state.withLock(mayWait: mayWait) { state in
            let (time, bySlot) = (sources.time, state.bySlot)
            return state.ofAll <= time && (bySlot.isEmpty || sources.slots.allSatisfy { bySlot[Int($0)] <= time })
        } ?? false
    }

    func changeAll() {
        state.withLock { state in
            state.now += 1
            state.ofAll = state.now
        }
    }

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        // The registry is locked, so a long batch is not examined.
        guard !batch.restarts, !batch.isLong else { return changeAll() }
        state.withLock { state in
            state.now += 1
            for change in batch.changes {
                let namespace: Namespace = change.namespace
                let (before, after) = (change.previous?.indexedService, change.current?.indexedService)
                state.record(.namespace(namespace))
                if let before, before != after { state.record(.service(namespace, before.foldedCase)) }
                if let after { state.record(.service(namespace, after.foldedCase)) }
                guard namespace.kind != .registrations else { continue }
                let key: [UInt8] = change.key
                state.record(.key(namespace, key))
                if let slash = key.firstIndex(of: UInt8(ascii: "/")) { state.record(.folder(namespace, key[...slash])) }
            }
        }
    }
}
