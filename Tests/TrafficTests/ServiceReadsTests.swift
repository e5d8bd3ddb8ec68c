import HTTPServer
import RegistryStore
import Testing

@testable import APISupport
@testable import Traffic

@Suite("HTTP reads of services") struct ServiceReadsTests {
    @Test("Reads beyond the limit are counted as dropped")
    func limit() {
        let reads = ServiceReads(limit: 2)
        for service in ["a", "b", "c", "a"] {
            let call = HTTPCall(method: .get, target: "/")
            reads.didRead(ServiceRead(service: service, namespace: .default, subject: nil, call: call))
        }
        #expect(reads.take().map { "\($0.key.service) \($0.value)" }.sorted() == ["a 2", "b 1"])
        #expect(reads.droppedCount == 1 && reads.take().isEmpty)
    }
}
