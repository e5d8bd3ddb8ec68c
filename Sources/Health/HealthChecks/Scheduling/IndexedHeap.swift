/// An object that records its own position in an `IndexedHeap`.
protocol HeapElement: AnyObject {
    /// Nil while the element is not in a heap.
    var heapIndex: Int? { get set }
    func precedes(_ other: Self) -> Bool
}

/// A binary min-heap that can also remove or reorder any element in logarithmic time.
struct IndexedHeap<Element: HeapElement> {
    private var elements: [Element] = []

    var first: Element? { elements.first }
    var isEmpty: Bool { elements.isEmpty }

    /// Inserts an element, or moves it to its new position after its order has changed.
    mutating func update(_ element: Element) {
        if element.heapIndex == nil { elements.append(element) }
        place(element, startingAt: element.heapIndex ?? elements.count - 1)
    }

    /// Removes an element if it is in the heap.
    mutating func remove(_ element: Element) {
        guard let index = element.heapIndex, let last = elements.popLast() else { return }
        element.heapIndex = nil
        if last !== element { place(last, startingAt: index) }
    }

    /// Moves the vacant position at `start` up or down until `element` belongs there.
    private mutating func place(_ element: Element, startingAt start: Int) {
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

    private mutating func store(_ element: Element, at index: Int) {
        elements[index] = element
        element.heapIndex = index
    }
}
