/// Notes about the targets of PTR records.
extension AnswerNotes {
    /// Records whether the PTR record of an instance points to its service, as `--ptr-names service` requests.
    func notePointer(toService service: [UInt8], isUsed: Bool) {
        note(
            .name,
            isUsed
                ? "The PTR record points to the service name \(text(service)) (--ptr-names service)."
                : "The PTR record points to the instance, because \(text(service)) is too large or does not always "
                    + "return this address (--ptr-names service).")
    }
}
