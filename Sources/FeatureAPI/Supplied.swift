import Synchronization

/// A value that features supply during startup. One that is read too early would silently yield its default, so debug
/// builds assert that it does not change after it has been read.
@propertyWrapper
package struct Supplied<Value> {
    private var value: Value
    private let usage = Usage()

    package init(wrappedValue: Value) { value = wrappedValue }

    package var wrappedValue: Value {
        get {
            usage.wasRead.store(true, ordering: .relaxed)
            return value
        }
        // Unlike a setter, this does not count the `append` of an earlier feature as a read.
        _modify {
            assert(
                !usage.wasRead.load(ordering: .relaxed),
                "a \(Value.self) was supplied after it had been read; check the order in Features.swift")
            yield &value
        }
    }
}

extension Supplied: Sendable where Value: Sendable {}

private final class Usage: Sendable {
    let wasRead = Atomic(false)
}
