/// An element of a `Heap`.
@usableFromInline
package protocol HeapElement {
    func precedes(_ other: Self) -> Bool
    /// The element's position, or nil while it is not in a heap. An object stores it, so that it can be found again.
    var heapIndex: Int? { get nonmutating set }
}

extension HeapElement {
    @inlinable package var heapIndex: Int? {
        get { nil }
        nonmutating set {}
    }
}

/// A binary min-heap. It can also remove or reorder any object in logarithmic time.
@usableFromInline
package struct Heap<Element: HeapElement> {
    @usableFromInline var elements: [Element] = []

    @inlinable package init() {}

    @inlinable package var first: Element? { elements.first }
    @inlinable package var count: Int { elements.count }
    @inlinable package var isEmpty: Bool { elements.isEmpty }

    /// Inserts an element or, if it has a `heapIndex`, moves it to its new position after its order has changed.
    @inlinable
    package mutating func update(_ element: Element) {
        if element.heapIndex == nil { elements.append(element) }
        place(element, startingAt: element.heapIndex ?? elements.count - 1)
    }

    /// Removes an element if it has a `heapIndex`.
    @inlinable
    package mutating func remove(_ element: Element) {
        if let index = element.heapIndex { remove(at: index) }
    }

    @inlinable
    package mutating func removeFirst() { remove(at: 0) }

    @inlinable
    mutating func remove(at index: Int) {
        guard index < elements.count else { return }
        elements[index].heapIndex = nil
        let last = elements.removeLast()
        if index < elements.count { place(last, startingAt: index) }
    }

    /// Moves the vacant position at `start` up or down until `element` belongs there.
    @inlinable
    mutating func place(_ element: Element, startingAt start: Int) {
        var index = start
        while index > 0, element.precedes(elements[(index - 1) / 2]) {
            store(elements[(index - 1) / 2], at: index)
            index = (index - 1) / 2
        }
        while 2 * index + 1 < elements.count {
            var child = 2 * index + 1
            if child + 1 < elements.count, elements[child + 1].precedes(elements[child]) { child += 1 }
            guard elements[child].precedes(element) else { break }
            store(elements[child], at: index)
            index = child
        }
        store(element, at: index)
    }

    @inlinable
    mutating func store(_ element: Element, at index: Int) {
        elements[index] = element
        element.heapIndex = index
    }
}

extension Heap: Sendable where Element: Sendable {}
