/// Writes ASN.1 DER (X.690) back to front.
///
/// This way each length is known by the time it is written, and the output stays in a single array that can be zeroed
/// if it held a key.
struct DERWriter {
    enum Tag: UInt8 {
        case integer = 0x02
        case bitString = 0x03
        case octetString = 0x04
        case sequence = 0x30
        /// The context-specific constructed tag [0].
        case first = 0xa0
    }

    /// The output so far, in reverse order.
    private var reversed: [UInt8] = []

    /// - Parameter capacity: An upper limit on the output size, so that the array is never reallocated.
    init(capacity: Int) { reversed.reserveCapacity(capacity) }

    /// Prepends raw bytes.
    mutating func prepend(_ bytes: some BidirectionalCollection<UInt8>) {
        reversed.append(contentsOf: bytes.reversed())
    }

    /// Prepends an element whose contents are written by `content`.
    mutating func prepend(_ tag: Tag, _ content: (inout DERWriter) -> Void) {
        let end = reversed.count
        content(&self)
        let count = reversed.count - end
        var rest = count
        repeat {
            reversed.append(UInt8(truncatingIfNeeded: rest))
            rest >>= 8
        } while rest > 0
        // A length above 127 uses the long form, whose first byte is 0x80 plus the number of length bytes.
        if count > 0x7f { reversed.append(0x80 | UInt8(reversed.count - end - count)) }
        reversed.append(tag.rawValue)
    }

    /// Prepends a non-negative INTEGER.
    ///
    /// - Parameter number: The big-endian bytes of the number.
    mutating func prepend(integer number: some BidirectionalCollection<UInt8>) {
        let digits = number.drop { $0 == 0 }
        prepend(.integer) {
            $0.prepend(digits)
            // A leading 1 bit would make the number negative.
            if digits.first.map({ $0 > 0x7f }) ?? true { $0.prepend([0]) }
        }
    }

    consuming func finish() -> [UInt8] {
        reversed.reverse()
        return reversed
    }
}
