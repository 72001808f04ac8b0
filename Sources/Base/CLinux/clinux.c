// The target is header-only; SwiftPM wants one source file.
#include "clinux_timer.h"

#if defined(__aarch64__)
#include <sys/auxv.h>

int clinux_has_crc32c(void) { return (getauxval(AT_HWCAP) & HWCAP_CRC32) != 0; }
#endif
