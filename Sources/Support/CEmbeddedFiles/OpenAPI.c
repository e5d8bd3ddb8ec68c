#include "CEmbeddedFiles.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

const char *const embedded_openapi_json = (const char *)(const unsigned char[]){
#embed "../../HTTPAdmin/Description/openapi.json" suffix(, 0)
};
