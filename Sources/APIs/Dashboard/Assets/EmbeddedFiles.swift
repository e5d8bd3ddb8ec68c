/// The files of `Web`, in the binary. `scripts/embed-dashboard.py` writes them here.
enum EmbeddedFiles {}
