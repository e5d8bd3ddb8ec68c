import JSON
import RegistryStore
import Testing

struct InstancePropertyTests {
    /// Sets one property, and reads it as text.
    struct Property: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let set: @Sendable (inout Registration) -> Void
        let read: @Sendable (Registration) -> Any?
    }

    static let properties: [Property] = [
        Property(testDescription: "priority", set: { $0.srvPriority = 0 }, read: { $0.srvPriority }),
        Property(testDescription: "weight", set: { $0.srvWeight = 0 }, read: { $0.srvWeight }),
        Property(
            testDescription: "locality", set: { $0.instance?.explicitLocality = Locality("eu/a") },
            read: { $0.instance?.locality }),
        Property(
            testDescription: "holders", set: { $0.instance?.holders = [InstanceHolder(name: "a", deadline: 5)] },
            read: { $0.instance?.holders }),
        Property(
            testDescription: "override", set: { $0.instance?.statusOverride = "OUT_OF_SERVICE" },
            read: { $0.instance?.statusOverride }),
        Property(
            testDescription: "type", set: { $0.instance?.lastAction = "MODIFIED" }, read: { $0.instance?.lastAction }),
        Property(testDescription: "dirty", set: { $0.instance?.lastDirty = 7 }, read: { $0.instance?.lastDirty }),
        Property(testDescription: "manager", set: { $0.instance?.managedBy = "a" }, read: { $0.instance?.managedBy }),
        Property(
            testDescription: "API fields", set: { $0.instance?.apiFields = [("Agent", true)] },
            read: { $0.instance?.apiFields }),
        Property(
            testDescription: "health",
            set: { $0 = $0.withHealth(InstanceHealth(drain: Drain(reason: "disk", since: 1))) },
            read: { $0.instance?.health }),
    ]

    func registration(origin: String, extra: String? = nil) -> Registration {
        Registration(
            host: .ipv4(0x0A00_0001), port: 80,
            instance: InstanceAttributes(
                service: "web", id: "w1", endpointType: "tcp", endpoint: "10.0.0.1:80",
                extra: extra.map { Array($0.utf8) }, origin: origin))
    }

    func values(of registration: Registration) -> [String] {
        Self.properties.map { String(describing: $0.read(registration)) }
    }

    func extra(of registration: Registration) -> String? {
        registration.instance?.extra.map { String(decoding: $0, as: UTF8.self) }
    }

    @Test("Setting a property changes no other", arguments: ["amalgam8", "consul", "eureka"], properties.indices)
    func independence(origin: String, last: Int) throws {
        var registration = registration(origin: origin)
        for index in Self.properties.indices.reversed() where index != last {
            Self.properties[index].set(&registration)
        }
        let before = values(of: registration)
        Self.properties[last].set(&registration)
        var writer = ByteWriter()
        writer.registration(registration, as: .row)
        var reader = ByteReader(writer.bytes)
        let after = values(of: try reader.registration(as: .row))
        #expect(before.indices.filter { before[$0] != after[$0] } == [last])
    }

    @Test("The properties have the bytes of release 0.4.0")
    func bytes() {
        var registration = registration(origin: "amalgam8")
        for index in [3, 2, 1, 0, 4, 5, 6] { Self.properties[index].set(&registration) }
        #expect(
            extra(of: registration)
                == #"{"_zero":["priority","weight"],"_locality":"eu/a","holders":[{"name":"a","deadline":5}],"#
                + #""overriddenstatus":"OUT_OF_SERVICE","actionType":"MODIFIED","lastDirtyTimestamp":7}"#)
        (registration.srvPriority, registration.srvWeight) = (nil, nil)
        registration.instance?.explicitLocality = nil
        registration.instance?.holders = []
        registration.instance?.statusOverride = nil
        registration.instance?.lastAction = nil
        registration.instance?.lastDirty = nil
        #expect(registration == self.registration(origin: "amalgam8"))
    }

    @Test("The last field of a Consul service stays last, even if an earlier release appended an override")
    func consulOrder() {
        var registration = registration(origin: "consul", extra: #"{"ID":"w1","Agent":true,"overriddenstatus":"UP"}"#)
        registration.instance?.apiFields = [("ID", "w2"), ("Agent", true)]
        registration.instance?.lastAction = "MODIFIED"
        registration.srvWeight = 0
        #expect(
            extra(of: registration)
                == #"{"_zero":["weight"],"overriddenstatus":"UP","actionType":"MODIFIED","ID":"w2","Agent":true}"#)
    }
}
