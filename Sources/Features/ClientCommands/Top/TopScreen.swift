import CommandSupport
import Dispatch
import Glibc
import ServerRuntime
import UnixSignals

/// The interactive screen of `regdns top`. It restores the terminal on every exit path.
struct TopScreen: Sendable {
    let watcher: TopWatcher
    let screen: Screen

    /// Switches to the alternate screen, hides the cursor and disables line wrapping. `leave` reverses this.
    private static let enter = "\u{1B}[?1049h\u{1B}[?25l\u{1B}[?7l"
    private static let leave = "\u{1B}[?7h\u{1B}[?25h\u{1B}[?1049l"
    /// The interval in milliseconds for polling the keyboard and the terminal size.
    private static let pollMilliseconds: Int32 = 200

    private static let queue = DispatchQueue(label: "keys")

    func run() async throws {
        let attributes = TerminalDevice.enterCbreakMode()
        write(Self.enter)
        defer {
            write(Self.leave)
            if let attributes { TerminalDevice.restore(attributes) }
        }
        try await Interruption.run(at: [.sigint, .sigterm, .sighup, .sigquit]) {
            await withTaskGroup(of: Void.self) { group in
                group.addTask { await watcher.pollContinuously() }
                group.addTask { await watcher.follow() }
                group.addTask { await show(hasKeys: attributes != nil) }
                // The other two tasks run until cancelled, so this waits for `show`.
                await group.next()
                group.cancelAll()
            }
        }
    }

    private func write(_ text: String) { StandardStreams.output(Array(text.utf8)) }

    /// Redraws the page until the task is cancelled or the user quits.
    private func show(hasKeys: Bool) async {
        var (order, scrollOffset) = (TopModel.Order.instances, 0)
        var drawn: (at: ContinuousClock.Instant, size: TerminalDevice.Size)?
        while !Task.isCancelled {
            let size = TerminalDevice.size(STDOUT_FILENO) ?? (columns: screen.columns ?? 80, rows: 24)
            let now = ContinuousClock.now
            if drawn.map({ now - $0.at >= .seconds(1) || $0.size != size }) ?? true {
                let model = watcher.model
                scrollOffset = max(0, min(scrollOffset, model.services.count - 1))
                let screen = Screen(columns: size.columns, hasColours: screen.hasColours)
                let page = TopPage(screen: screen, rows: size.rows, order: order, scrollOffset: scrollOffset)
                // Move the cursor home, then erase the rest of each line and everything below the page.
                write("\u{1B}[H" + page.lines(model).map { $0 + "\u{1B}[K" }.joined(separator: "\r\n") + "\u{1B}[J")
                drawn = (now, size)
            }
            guard hasKeys, let keys = await Self.keys() else {
                try? await Task.sleep(for: .milliseconds(Int(Self.pollMilliseconds)))
                continue
            }
            // In escape sequences, A and B are up and down, C and D are right and left, and 5~ and 6~ are Page Up and
            // Page Down.
            switch String(decoding: keys, as: UTF8.self) {
            case "": continue
            case "q", "Q", "\u{1B}": return
            case "\u{1B}[A", "\u{1B}OA", "k": scrollOffset -= 1
            case "\u{1B}[B", "\u{1B}OB", "j": scrollOffset += 1
            case "\u{1B}[5~": scrollOffset -= size.rows / 2
            case "\u{1B}[6~", " ": scrollOffset += size.rows / 2
            case "\u{1B}[C", "\u{1B}OC", "\u{1B}[D", "\u{1B}OD", "o":
                order = order == .instances ? .changes : .instances
            default: break
            }
            drawn = nil
        }
    }

    /// Returns the pending key presses. The result is empty on timeout and nil at end of input.
    private static func keys() async -> [UInt8]? {
        await withCheckedContinuation { continuation in
            queue.async { continuation.resume(returning: TerminalDevice.keys(withinMilliseconds: pollMilliseconds)) }
        }
    }
}
