// Hints to the processor.
#ifndef CLINUX_PAUSE_H
#define CLINUX_PAUSE_H

// Says that a loop is only waiting for another core's write.
static inline void clinux_pause(void) {
#if defined(__x86_64__) || defined(__i386__)
    __builtin_ia32_pause();
#elif defined(__aarch64__) || defined(__arm__)
    __asm__ __volatile__("yield" ::: "memory");
#else
    __asm__ __volatile__("" ::: "memory");
#endif
}

// Asks the processor to load a cache line. The address needn't be valid.
static inline void clinux_prefetch(const void *address) { __builtin_prefetch(address); }

#endif
