import DNSWire

/// Finds the CNAME targets in a forwarded response. Most responses have none, and are checked without allocating.
enum AliasTargets {
    /// Returns the lowercased targets of the CNAMEs in the answer section of `message`.
    ///
    /// - Parameter questionEnd: The offset of the first record.
    static func of(_ message: [UInt8], questionEnd: Int) -> [[UInt8]] {
        guard hasAlias(message, questionEnd: questionEnd), var reader = try? MessageReader(message) else { return [] }
        var targets: [[UInt8]] = []
        while let found = try? reader.nextRecord(), found.section == .answer {
            if found.record.type == .cname { targets.append(TreeName.folded(found.record.rdata)) }
        }
        return targets
    }

    /// Returns the lowercased targets of the CNAMEs in a response that is about to be cached under `key`.
    static func of(_ answer: ComposedAnswer, for key: QuestionKey) -> [[UInt8]] {
        // TYPE and CLASS precede the TTL.
        let hasAlias = answer.records.prefix(answer.answerCount).contains {
            word(answer.body, at: $0.ttlOffset - 4) == Int(RRType.cname.rawValue)
        }
        guard hasAlias else { return [] }
        // Names in the body may point into the question, so it is read as part of a message.
        let count = answer.answerCount
        let header: [UInt8] = [0, 0, 0x80, 0, 0, 1, UInt8(clamping: count >> 8), UInt8(count & 0xff), 0, 0, 0, 0]
        let question: [UInt8] = key.name.dropLast() + [0, 1, 0, 1]
        return of(header + question + answer.body, questionEnd: header.count + question.count)
    }

    private static func hasAlias(_ message: [UInt8], questionEnd: Int) -> Bool {
        var offset = questionEnd
        // ANCOUNT is at offset 6.
        for _ in 0..<word(message, at: 6) {
            // The owner name ends with the root label or with a compression pointer.
            while offset < message.count, (1...63).contains(message[offset]) { offset += 1 + Int(message[offset]) }
            guard offset < message.count else { return false }
            offset += message[offset] == 0 ? 1 : 2
            if word(message, at: offset) == Int(RRType.cname.rawValue) { return true }
            // TYPE, CLASS and TTL take 8 bytes, and RDLENGTH 2.
            offset += 10 + word(message, at: offset + 8)
        }
        return false
    }

    /// Returns the 16-bit number at `offset`, or 0 if it is out of range.
    private static func word(_ bytes: [UInt8], at offset: Int) -> Int {
        offset >= 0 && offset + 1 < bytes.count ? Int(bytes[offset]) << 8 | Int(bytes[offset + 1]) : 0
    }
}
