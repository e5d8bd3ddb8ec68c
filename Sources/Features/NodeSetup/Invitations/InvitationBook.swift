import Cryptography
import HTTPServer

/// The unexpired invitations of one node. It has no clock and does no I/O.
///
/// Gossip cannot make nodes agree on who used an invitation first, so only the issuer knows and redeems it.
struct InvitationBook: Sendable, Hashable {
    static let maxCount: Int = 64
    static let rejection: APIError = APIError(.forbidden, "The invitation is not valid", detail: "")

    /// Includes those without uses left, whose last use may be returned.
    private(set) var invitations: [Invitation] = []

    var open: [Invitation] { invitations.filter { $0.usesLeft > 0 } }

    /// - Parameter now: In Unix seconds.
    mutating func removeExpired(at now: Int64) { invitations.removeAll { $0.expiry <= now } }

    mutating func add(_ invitation: Invitation) throws(APIError) {
        if invitations.count >= Self.maxCount {
            guard let used = invitations.firstIndex(where: { $0.usesLeft == 0 }) else {
                throw APIError(
                    .conflict, "Failed to create the invitation",
                    detail: "this node has \(Self.maxCount) open invitations; cancel one, or wait until one expires")
            }
            invitations.remove(at: used)
        }
        invitations.append(invitation)
    }

    /// Returns whether the invitation existed.
    mutating func cancel(id: String) -> Bool {
        let count: Int = invitations.count
        invitations.removeAll { $0.id == id }
        return invitations.count < count
    }

    /// Returns the index of an invitation that can be used now.
    func check(_ digest: [UInt8]) throws(APIError) -> Int {
        let index: Int = try index(of: digest)
        guard invitations[index].usesLeft > 0 else { throw Self.rejection.with(detail: "it has been used") }
        return index
    }

    /// Takes one use, and returns the invitation.
    mutating func redeem(_ digest: [UInt8], for guest: Invitation.Guest) throws(APIError) -> Invitation {
        let index: Int = try check(digest)
        invitations[index].usesLeft -= 1
        invitations[index].guests = invitations[index].guests.suffix(Invitation.maxGuests - 1) + [guest]
        return invitations[index]
    }

    /// Returns the use of a guest that could not finish joining. Returns false if it has not taken one.
    mutating func release(id: String, guest name: String) -> Bool {
        guard let index = invitations.firstIndex(where: { $0.id == id }),
            let guest = invitations[index].guests.lastIndex(where: { $0.name == name })
        else { return false }
        invitations[index].guests.remove(at: guest)
        invitations[index].usesLeft += 1
        return true
    }

    private func index(of digest: [UInt8]) throws(APIError) -> Int {
        guard let index = invitations.firstIndex(where: { $0.digest.equalsInConstantTime(digest) }) else {
            throw Self.rejection.with(detail: "it has expired or was cancelled, or this node did not issue it")
        }
        return index
    }
}
