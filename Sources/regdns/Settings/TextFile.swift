// Most files of this module read some file, so the loader is visible to all of them.
@_exported import TextFiles
