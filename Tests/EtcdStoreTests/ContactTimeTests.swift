import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdStore

struct ContactTimeTests {
    @Test("Responses keep up the contact, but do not end an outage")
    func responses() {
        let clock = VirtualClock()
        let contact = ContactTime(callDeadline: .seconds(3), clock: clock.registryClock)
        contact.noteResponse()
        #expect(contact.awayMilliseconds == nil)
        contact.resume()
        for _ in 0..<3 {
            clock.advance(milliseconds: StoreOutage.minMilliseconds - 1)
            contact.noteResponse()
            #expect(contact.awayMilliseconds == 0)
        }
        clock.advance(milliseconds: StoreOutage.minMilliseconds)
        contact.noteResponse()
        #expect(contact.awayMilliseconds == StoreOutage.minMilliseconds)
    }
}
