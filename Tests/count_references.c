// Counts a Swift program's retains and allocations of objects. Load it with LD_PRELOAD; it prints both at the exit.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

static atomic_ulong retains, allocations;

void *swift_retain(void *object) {
    static void *(*retain)(void *);
    if (!retain) retain = dlsym(RTLD_NEXT, "swift_retain");
    retains++;
    return retain(object);
}

void *swift_retain_n(void *object, uint32_t times) {
    static void *(*retain)(void *, uint32_t);
    if (!retain) retain = dlsym(RTLD_NEXT, "swift_retain_n");
    retains++;
    return retain(object, times);
}

void *swift_allocObject(const void *type, size_t size, size_t alignment) {
    static void *(*allocate)(const void *, size_t, size_t);
    if (!allocate) allocate = dlsym(RTLD_NEXT, "swift_allocObject");
    allocations++;
    return allocate(type, size, alignment);
}

// The processes that the program starts aren't counted.
__attribute__((constructor)) static void begin(void) { unsetenv("LD_PRELOAD"); }

__attribute__((destructor)) static void end(void) { fprintf(stderr, "counted %lu %lu\n", retains, allocations); }
