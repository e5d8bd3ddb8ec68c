import Synchronization

/// The view's change count at the last change of each `ChangeScope`. Readers use it lock-free.
///
/// A response stores the change count from before its data was read, and is valid until one of its `Dependencies` has a
/// later change. Invalidating therefore frees nothing: the next query replaces the response.
///
/// SAFETY: the view allocates and frees the table, and whatever has a copy also retains the view or is part of it. It
/// has an element for every `UInt16`.
@safe
struct ScopeChanges: @unchecked Sendable {
    private let lastChanges: UnsafeMutablePointer<Atomic<UInt64>>

    init() {
        // SAFETY: the block is aligned, and zeroed memory is a valid `Atomic<UInt64>`.
        let size: Int = ChangeScope.count * MemoryLayout<UInt64>.stride
        unsafe lastChanges = RawBlock.allocate(size).pointer(at: 0, count: size)
            .assumingMemoryBound(to: Atomic<UInt64>.self)
    }

    @unsafe func free() { unsafe RawBlock(allocatedAt: UInt(bitPattern: lastChanges)).free() }

    /// Call this under the view's lock, before the view's change count becomes `change`.
    func invalidate(_ scope: ChangeScope, by change: UInt64) {
        unsafe lastChanges[Int(scope.number)].store(change, ordering: .releasing)
    }

    /// Whether none of the scopes in `Dependencies.numbers` has changed since the view had change count `count`.
    func areUnchanged(_ numbers: SIMD8<UInt16>, since count: UInt64) -> Bool {
        for lane in numbers.indices {
            if unsafe lastChanges[Int(numbers[lane])].load(ordering: .acquiring) > count { return false }
            if numbers[lane] == ChangeScope.configuration.number { break }
        }
        return true
    }
}

extension ViewTree {
    /// Invalidates the responses that depend on a scope. The change must then count as visible in the DNS.
    func invalidate(_ scope: ChangeScope) { scopeChanges.invalidate(scope, by: upcomingChange) }

    /// Invalidates the responses that are cached at a name, and those that were composed from it.
    mutating func invalidate(_ name: NameNode, renewed: AnswerBlock? = nil) {
        name.dropAnswers(&retired, epochs, renewed: renewed)
        invalidate(name.scope)
    }

    /// The same for a name that may not exist.
    mutating func invalidate(name: [UInt8]) {
        table.find(name)?.dropAnswers(&retired, epochs)
        invalidate(ChangeScope(name: name))
    }

    /// Invalidates only the responses that other names have composed from a name or from one above it.
    func invalidateDependents(of name: [UInt8]) {
        var index: Index = exactNode(of: name) ?? Self.none
        while index != Self.none, let published = self[index].published {
            for name in [published] + derivedNodes(index) { invalidate(name.scope) }
            index = parent(of: index)
        }
    }
}

extension NameNode {
    /// The scope of the first label.
    var scope: ChangeScope {
        // SAFETY: a node's own bytes begin with its whole first label.
        let bytes: UnsafeRawPointer = unsafe ownBytes
        return unsafe ChangeScope(
            label: UnsafeRawBufferPointer(start: bytes + 1, count: Int(bytes.load(as: UInt8.self))))
    }
}
