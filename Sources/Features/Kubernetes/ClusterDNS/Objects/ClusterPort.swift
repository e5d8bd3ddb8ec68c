import JSON

/// A port of a Service or an EndpointSlice.
struct ClusterPort: Hashable, Sendable {
    enum Transport: String, Sendable {
        case tcp, udp, sctp

        /// Parses the protocol label of an SRV name, such as `_tcp`.
        init?(label: String) {
            guard label.hasPrefix("_") else { return nil }
            self.init(rawValue: String(label.dropFirst()))
        }
    }

    /// Lowercased, and empty for an unnamed port.
    let name: String
    let transport: Transport
    let number: UInt16

    /// Reads an array of ports. Those without a valid number or protocol are skipped.
    static func list(_ reader: inout JSONReader) throws(JSONError) -> [ClusterPort] {
        var ports: [ClusterPort] = []
        try reader.forEachElement { (reader) throws(JSONError) in
            var (name, transport, number) = ("", "", 0)
            try reader.forEachField { (field, reader) throws(JSONError) in
                switch field {
                case "name": name = try reader.text().lowercased()
                case "protocol": transport = try reader.text().lowercased()
                case "port": number = try reader.number()
                default: try reader.skipValue()
                }
            }
            guard let transport = transport.isEmpty ? .tcp : Transport(rawValue: transport),
                let number = UInt16(exactly: number), number > 0
            else { return }
            ports.append(ClusterPort(name: name, transport: transport, number: number))
        }
        return ports
    }
}
