import Glibc

/// Lends the terminal on standard input to the program's process group, as a shell does for a job.
enum ProgramTerminal {
    /// Whether standard input is the controlling terminal, and this process is in its foreground.
    static var isInForeground: Bool { tcgetpgrp(STDIN_FILENO) == getpgrp() }

    /// Lets this process write to the terminal and take it back while the program has it.
    static func prepare() { signal(SIGTTOU, SIG_IGN) }

    /// Takes the terminal back, and returns whether the program had it.
    @discardableResult
    static func reclaim(from program: ChildProgram) -> Bool {
        tcgetpgrp(STDIN_FILENO) == program.pid && tcsetpgrp(STDIN_FILENO, getpgrp()) == 0
    }

    /// Handles a program that was stopped by Ctrl-Z, or for using the terminal from the background. The shell knows
    /// only this process, so it stops too, and continues the program when it is continued itself.
    static func relayStop(of program: ChildProgram, by signal: Int32) {
        guard [SIGTSTP, SIGTTIN, SIGTTOU].contains(signal), tcgetpgrp(STDIN_FILENO) != -1 else { return }
        // After `fg`, the program only needs the terminal.
        if signal == SIGTSTP || !isInForeground {
            reclaim(from: program)
            kill(0, SIGTSTP)
            // Another thread takes the signal, so the stop begins a moment later.
            usleep(100_000)
        }
        if isInForeground { tcsetpgrp(STDIN_FILENO, program.pid) }
        program.sendToGroup(SIGCONT)
    }
}
