import Synchronization

/// Tracks which of the responses in `ProvidedResponses` are still valid, for one owner of names.
///
/// Changes are numbered. Each scope stores the number of its last change, and each cached response the number that was
/// current before its data was read. A response is valid until its scope has a later change.
///
/// SAFETY: `lastChanges` has `ChangeScope.count` initialized elements for the lifetime of this object, and every index
/// is masked to that range.
@safe
final class ScopeChanges: @unchecked Sendable {
    private let changes = Atomic<UInt64>(0)
    private let lastChanges: UnsafeMutablePointer<Atomic<UInt64>>

    init() {
        unsafe lastChanges = .allocate(capacity: ChangeScope.count)
        for index in 0..<ChangeScope.count { unsafe (lastChanges + index).initialize(to: Atomic(0)) }
    }

    deinit {
        unsafe lastChanges.deinitialize(count: ChangeScope.count)
        unsafe lastChanges.deallocate()
    }

    /// Call this after the data has changed.
    func invalidate(_ scopes: some Sequence<ChangeScope>) { invalidate(numbers: scopes.lazy.map { Int($0.number) }) }

    func invalidateAll() { invalidate(numbers: 0..<ChangeScope.count) }

    private func invalidate(numbers: some Sequence<Int>) {
        let change = changes.add(1, ordering: .sequentiallyConsistent).newValue
        for number in numbers { unsafe lastChanges[number].max(change, ordering: .releasing) }
    }

    /// The number of the latest change. Read it before the data.
    var count: UInt64 { changes.load(ordering: .sequentiallyConsistent) }

    /// Returns the number of the latest change in the scope with this number.
    @inline(__always)
    func lastChange(inScope number: UInt32) -> UInt64 {
        unsafe lastChanges[Int(number) & (ChangeScope.count - 1)].load(ordering: .acquiring)
    }
}
