import DNSWire
import Testing

@testable import DNSTransfer

struct JournalTests {
    @Test(arguments: [(recordSize: 4, count: 2100), (recordSize: 60_000, count: 300)])
    func theOldestStepsAreDroppedAtEitherLimit(recordSize: Int, count: Int) {
        let record = ResourceRecord(owner: .root, type: .txt, ttl: 1, rdata: [UInt8](repeating: 0, count: recordSize))
        var journal = Journal(maxSize: 16 << 20)
        for serial in 0..<UInt32(count) {
            journal.append(Journal.Step(from: record, fromSerial: Serial(serial), removed: [], to: record, added: []))
        }
        #expect(journal.count <= Journal.maxSteps && journal.size <= journal.maxSize)
        #expect(journal.steps(from: Serial(0)) == nil)
        #expect(journal.steps(from: Serial(UInt32(count - 100)))?.count == 100)
    }
}
