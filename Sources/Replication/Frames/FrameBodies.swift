package import RegistryStore

/// A summary of a node's replica, with a timestamp that peers use to estimate clock skew.
package struct DigestFrame: Hashable, Sendable {
    /// The send time in Unix milliseconds.
    package var clock: Int64
    package var summary: ReplicaSummary
    /// Per-origin details in ascending order, or nil in the short form.
    package var origins: [ReplicaDigest.Origin]?
    /// Whether the list of origins is split across several frames.
    package var isPart: Bool

    package init(
        clock: Int64, summary: ReplicaSummary, origins: [ReplicaDigest.Origin]? = nil, isPart: Bool = false
    ) {
        self.clock = clock
        self.summary = summary
        self.origins = origins
        self.isPart = isPart && origins != nil
    }
}

/// Requests a sync session. `context` describes what the requester already has.
package struct WantFrame: Hashable, Sendable {
    /// An ID chosen by the requester and echoed on every page.
    package var session: UInt64
    package var context: [SyncOrigin]

    package init(session: UInt64, context: [SyncOrigin]) {
        self.session = session
        self.context = context
    }
}

/// A batch of heartbeats for leases that the receiver owns.
package struct RenewFrame: Hashable, Sendable {
    /// The sender's batch number, echoed in the response.
    package var batch: UInt64
    /// The sender's hybrid logical clock at send time, which makes a replayed frame useless.
    package var hlc: UInt64
    package var renewals: [Renewal]

    package struct Renewal: Hashable, Sendable {
        package var id: LeaseID
        /// How long before sending the heartbeat arrived.
        package var ageMilliseconds: Int64

        package init(id: LeaseID, ageMilliseconds: Int64) {
            self.id = id
            self.ageMilliseconds = ageMilliseconds
        }
    }

    package init(batch: UInt64, hlc: UInt64, renewals: [Renewal]) {
        self.batch = batch
        self.hlc = hlc
        self.renewals = renewals
    }

    /// Returns the renewals for `ids`, with the transit time added to their ages.
    ///
    /// - Parameter sentUnix: The send time on this node's clock.
    package func renewals(of ids: [LeaseID], sentUnix: Int64, now: Moment) -> [Renewal] {
        let wanted = Set(ids)
        return renewals.filter { wanted.contains($0.id) }.map { renewal in
            let (age, overflow) = renewal.ageMilliseconds.addingReportingOverflow(max(0, now.unix &- sentUnix))
            return Renewal(id: renewal.id, ageMilliseconds: overflow ? .max : age)
        }
    }
}

/// Acknowledges a heartbeat batch. `refused` lists the leases that the responder does not own.
package struct RenewResponseFrame: Hashable, Sendable {
    package var batch: UInt64
    package var refused: [LeaseID]

    package init(batch: UInt64, refused: [LeaseID]) {
        self.batch = batch
        self.refused = refused
    }
}

/// The remaining time of a lease, sent by a leaving owner to its successor.
package struct Handover: Hashable, Sendable {
    package var id: LeaseID
    package var remainingMilliseconds: Int64

    package init(id: LeaseID, remainingMilliseconds: Int64) {
        self.id = id
        self.remainingMilliseconds = remainingMilliseconds
    }
}

/// The first frame of a stream, in either direction.
package struct HelloFrame: Hashable, Sendable {
    /// The frame versions that the node can read.
    package var versions: ClosedRange<UInt8>
    package var node: String
    package var origin: UInt64
    /// 16 bytes.
    package var nonce: [UInt8]
    /// X25519, 32 bytes; empty without encryption.
    package var publicKey: [UInt8]
    package var digest: DigestFrame

    package static let nonceBytes = 16
    package static let publicKeyBytes = 32

    package init(
        versions: ClosedRange<UInt8>, node: String, origin: UInt64, nonce: [UInt8], publicKey: [UInt8],
        digest: DigestFrame
    ) {
        self.versions = versions
        self.node = node
        self.origin = origin
        self.nonce = nonce
        self.publicKey = publicKey
        self.digest = digest
    }
}

/// Ends a stream before the request has been served.
package struct ByeFrame: Hashable, Sendable {
    package var reason: Reason
    /// When to retry, or 0 if unspecified.
    package var retryMilliseconds: Int64

    /// Later versions may add reasons.
    package struct Reason: RawRepresentable, Hashable, Sendable {
        package var rawValue: UInt8

        package init(rawValue: UInt8) { self.rawValue = rawValue }

        /// The session limit is reached.
        package static let busy = Reason(rawValue: 1)
        /// The node is being shut down.
        package static let stopping = Reason(rawValue: 2)
    }

    package init(reason: Reason, retryMilliseconds: Int64 = 0) {
        self.reason = reason
        self.retryMilliseconds = retryMilliseconds
    }
}

// MARK: Encoding and decoding

extension ByteWriter {
    mutating func digest(_ digest: DigestFrame) {
        varint(Int(digest.clock))
        fixed64(digest.summary.context)
        fixed64(digest.summary.entries)
        // The form: 0 for the summary alone, 1 with all origins, 2 with some of them.
        guard let origins = digest.origins else { return byte(0) }
        byte(digest.isPart ? 2 : 1)
        varint(origins.count)
        for origin in origins {
            fixed64(origin.origin)
            varint(origin.head)
            varint(origin.floor)
            varint(origin.missing)
            fixed64(origin.hash)
        }
    }

    mutating func renew(_ renew: RenewFrame) {
        varint(renew.batch)
        fixed64(renew.hlc)
        varint(renew.renewals.count)
        for renewal in renew.renewals {
            fixed64(UInt64(bitPattern: renewal.id.rawValue))
            varint(Int(renewal.ageMilliseconds))
        }
    }

    mutating func hello(_ hello: HelloFrame) {
        byte(hello.versions.lowerBound)
        byte(hello.versions.upperBound)
        text(hello.node)
        fixed64(hello.origin)
        raw(hello.nonce)
        string(hello.publicKey)
        digest(hello.digest)
    }
}

extension ByteReader {
    mutating func digest() throws(ByteError) -> DigestFrame {
        let clock = try int(.digest)
        let summary = ReplicaSummary(context: try fixed64(), entries: try fixed64())
        // 0 for the summary alone, 1 with all origins, 2 with some of them.
        let form = try byte()
        guard form <= 2 else { throw malformed(.digest) }
        guard form > 0 else { return DigestFrame(clock: clock, summary: summary) }
        var origins: [ReplicaDigest.Origin] = []
        for _ in 0..<(try count()) {
            let origin = ReplicaDigest.Origin(
                origin: try fixed64(), head: try varint(), floor: try varint(),
                missing: Int(try int(.digest, max: Int64(UInt32.max))), hash: try fixed64())
            if let last = origins.last, origin.origin <= last.origin { throw malformed(.digest) }
            origins.append(origin)
        }
        return DigestFrame(clock: clock, summary: summary, origins: origins, isPart: form == 2)
    }

    mutating func renew() throws(ByteError) -> RenewFrame {
        var renew = RenewFrame(batch: try varint(), hlc: try fixed64(), renewals: [])
        for _ in 0..<(try count()) {
            renew.renewals.append(RenewFrame.Renewal(id: try leaseID(), ageMilliseconds: try int(.renewal)))
        }
        return renew
    }

    mutating func hello() throws(ByteError) -> HelloFrame {
        let (low, high) = (try byte(), try byte())
        guard low <= high else { throw malformed(.hello) }
        let node = try text()
        let origin = try fixed64()
        let nonce = try raw(HelloFrame.nonceBytes)
        let key = try string()
        guard key.isEmpty || key.count == HelloFrame.publicKeyBytes else { throw malformed(.hello) }
        return HelloFrame(
            versions: low...high, node: node, origin: origin, nonce: nonce, publicKey: key, digest: try digest())
    }
}
