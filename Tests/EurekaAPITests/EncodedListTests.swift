import HTTPServer
import Testing

@testable import EurekaAPI

struct EncodedListTests {
    /// The listener charges a body to the HTTP memory budget, unless it is streamed.
    private func isStreamed(_ list: EncodedList) -> Bool {
        if case .stream = list.responseToSend.body { true } else { false }
    }

    @Test("While the lists exceed their limit, responses count towards the HTTP memory budget")
    func memoryLimit() {
        let size = 4 << 20
        let memory = EncodedList.Memory(limit: 2 * size)
        let response = HTTPResponse(status: .ok, body: .bytes([UInt8](repeating: 0, count: size)))
        var lists = (0..<2).map { _ in EncodedList(response, compressed: false, in: memory) }
        #expect(lists.map(isStreamed) == [true, true])
        lists.append(EncodedList(response, compressed: false, in: memory))
        #expect(lists.map(isStreamed) == [false, false, false])
        lists.removeFirst()
        #expect(lists.map(isStreamed) == [true, true])
    }
}
