import Basics
package import HTTPServer

/// Checks the size of a list while it is encoded.
///
/// The listener accounts only for finished responses. Under a memory limit, the lists that are still being encoded
/// share a budget too, so that their memory does not grow with the number of clients or cores.
package struct ResponseMeter: ~Copyable {
    /// Memory is reserved in steps of this size. The first step is free, so that short lists never fail.
    private static let stepBytes = 64 << 10

    private let budget = ResponseLimit.encodingBudget
    private var reserved = 0

    package init() {}

    deinit { budget?.release(reserved) }

    /// Call this after each item, with the size of the body so far.
    ///
    /// - Throws: A 400 if the body exceeds `ResponseLimit`, or a 503 if other lists have used up the budget.
    package mutating func check(_ size: Int) throws(APIError) {
        try ResponseLimit.check(size)
        let missing = size / Self.stepBytes * Self.stepBytes - reserved
        guard let budget, missing > 0 else { return }
        guard budget.reserve(missing) else {
            throw APIError(
                .serviceUnavailable, "Not enough memory for the response",
                detail: "other large responses are using the memory that --memory-limit allows; try again")
        }
        reserved += missing
    }
}
