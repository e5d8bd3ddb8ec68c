import Files
import Glibc

/// Wraps the system calls for querying and configuring a terminal.
package enum TerminalDevice {
    package typealias Size = (columns: Int, rows: Int)

    package static func isTerminal(_ descriptor: Int32) -> Bool { isatty(descriptor) == 1 }

    /// Returns the terminal's size, or nil if the descriptor is not a terminal or its size is unknown.
    package static func size(_ descriptor: Int32) -> Size? {
        var size = winsize()
        // SAFETY: `size` is a live local of the type that this request writes; the call keeps no pointer.
        let result = unsafe withUnsafeMutablePointer(to: &size) { pointer in
            unsafe ioctl(descriptor, UInt(TIOCGWINSZ), UnsafeMutableRawPointer(pointer))
        }
        guard result == 0, size.ws_col > 0, size.ws_row > 0 else { return nil }
        return (columns: Int(size.ws_col), rows: Int(size.ws_row))
    }

    // MARK: Keyboard input

    /// Saved terminal attributes.
    package struct Attributes: Sendable {
        fileprivate let flags: termios
    }

    /// Disables line buffering, echo, and the suspend and quit keys on standard input. Ctrl-C still sends SIGINT.
    ///
    /// - Returns: The previous attributes, or nil if standard input is not a terminal.
    package static func enterCbreakMode() -> Attributes? {
        var flags = termios()
        // SAFETY: `flags` is a live local that the call writes; it keeps no pointer.
        guard unsafe tcgetattr(STDIN_FILENO, &flags) == 0 else { return nil }
        let previous = Attributes(flags: flags)
        flags.c_lflag &= ~tcflag_t(ICANON | ECHO)
        // Disable VSUSP and VQUIT, because stopping that way would not restore the screen.
        flags.c_cc.10 = 0
        flags.c_cc.1 = 0
        restore(Attributes(flags: flags))
        return previous
    }

    package static func restore(_ attributes: Attributes) {
        var flags = attributes.flags
        // SAFETY: `flags` is a live local that the call reads; it keeps no pointer.
        _ = unsafe tcsetattr(STDIN_FILENO, TCSADRAIN, &flags)
    }

    /// Blocks the thread until standard input has key presses. Returns an empty array on timeout and nil at end of
    /// input.
    package static func keys(withinMilliseconds time: Int32) -> [UInt8]? {
        var request = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
        // SAFETY: `request` is a live local and the count is 1; the call keeps no pointer.
        guard unsafe poll(&request, 1, time) > 0 else { return [] }
        guard case .success(let keys) = StreamFile.readChunk(from: STDIN_FILENO, maxBytes: 64) else { return nil }
        return keys.isEmpty ? nil : keys
    }
}
