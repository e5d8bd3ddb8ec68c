// Text files that are compiled into the binary, as NUL-terminated UTF-8. The compiler records each one as a dependency,
// so an edit triggers a rebuild. SwiftPM's `embedInCode` would take half a minute to compile the same files.
#ifndef CEMBEDDEDFILES_H
#define CEMBEDDEDFILES_H

extern const char *_Nonnull const embedded_dashboard_css;
extern const char *_Nonnull const embedded_dashboard_js;
extern const char *_Nonnull const embedded_dashboard_icon;
extern const char *_Nonnull const embedded_openapi_json;

#endif
