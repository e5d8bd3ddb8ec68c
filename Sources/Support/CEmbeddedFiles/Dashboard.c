// A translation unit of its own, so that the linker omits these files from a server without the dashboard.
#include "CEmbeddedFiles.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

const char *const embedded_dashboard_css = (const char *)(const unsigned char[]){
#embed "../../Features/Dashboard/Web/dashboard.css" suffix(, 0)
};

const char *const embedded_dashboard_js = (const char *)(const unsigned char[]){
#embed "../../Features/Dashboard/Web/dashboard.js" suffix(, 0)
};

const char *const embedded_dashboard_icon = (const char *)(const unsigned char[]){
#embed "../../Features/Dashboard/Web/icon.svg" suffix(, 0)
};
