/// A value of a YAML file, and where it stands.
package struct YAMLValue: Hashable, Sendable {
    package enum Content: Hashable, Sendable {
        /// A text, a number, a truth value or a time as it was typed, but for its quotes. With quotes it is a text,
        /// whatever it looks like; a block (`|`, `>`) counts as quoted.
        case text(String, isQuoted: Bool)
        case list([YAMLValue])
        /// Merged members first, then the others in file order. Keys are unique.
        case map([Member])
    }

    /// A key of a map with its value. Merge keys (`<<`) are already resolved.
    package struct Member: Hashable, Sendable {
        package let key: String
        /// Of the key.
        package let place: YAMLPlace
        package let value: YAMLValue
        /// Whether the value defines an anchor, so that the member may exist only to be referenced by aliases.
        package var definesAnchor = false
    }

    package let content: Content
    /// Where it begins. What an alias stands for is where its anchor is.
    package let place: YAMLPlace

    /// Whether nothing stands there, as after `key:`, or one of the words for it without quotes.
    package var isNothing: Bool {
        guard case .text(let text, isQuoted: false) = content else { return false }
        return ["", "~", "null", "Null", "NULL"].contains(text)
    }
}

/// A place in a file; lines and columns count from 1.
package struct YAMLPlace: Hashable, Sendable {
    package let line: Int
    package let column: Int

    package init(line: Int, column: Int) {
        self.line = line
        self.column = column
    }
}

/// Why a text is not read as YAML.
package struct YAMLError: Error, Hashable, Sendable {
    package let place: YAMLPlace
    /// As it goes on after the name of the file: `is not valid YAML: found undefined alias`.
    package let reason: String
}

/// What a file may cost. One that passes a bound is refused.
package struct YAMLLimits: Sendable {
    /// Length of the file.
    package var octets = 1 << 20
    /// Lists and maps inside each other.
    package var depth = 64
    /// Values in all, where one that an alias repeats counts each time: a few lines of aliases of aliases stand for
    /// billions. A file of `octets` without aliases never has more.
    package var values = 1 << 20

    package init() {}
}
