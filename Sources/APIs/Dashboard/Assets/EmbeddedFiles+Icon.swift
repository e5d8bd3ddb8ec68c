// Written by scripts/embed-dashboard.py from Web/icon.svg.

extension EmbeddedFiles {
    static let icon = ##"""
        <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32">
        <rect width="32" height="32" rx="7" fill="#1f5f8b"/>
        <path d="M8 11h16M8 16h10M8 21h13" stroke="#fff" stroke-width="2.6" stroke-linecap="round"/>
        <circle cx="23.5" cy="16" r="2" fill="#8fd694"/>
        </svg>

        """##
}
