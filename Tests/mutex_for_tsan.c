// Tells the thread sanitizer about a contended Synchronization.Mutex. Its slow paths are in a library that was compiled
// without the sanitizer, so all data under such a lock would be reported as racing. Tests/sanitize preloads this file.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdbool.h>
#include <stdint.h>

#define SWIFT __attribute__((swiftcall))
#define SELF void *__attribute__((swift_context))
#define LOCK "$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF"
#define TRY_LOCK "$s15Synchronization12_MutexHandleV12_tryLockSlowSbyF"
#define UNLOCK "$s15Synchronization12_MutexHandleV11_unlockSlowyyF"

// Weak, because the servers that coordbench starts inherit this library.
void __tsan_acquire(void *) __attribute__((weak));
void __tsan_release(void *) __attribute__((weak));

SWIFT void lock(uint32_t thread, SELF mutex) __asm__(LOCK);
SWIFT bool try_lock(SELF mutex) __asm__(TRY_LOCK);
SWIFT void unlock(SELF mutex) __asm__(UNLOCK);

SWIFT void lock(uint32_t thread, SELF mutex) {
    ((__typeof__(lock) *)dlsym(RTLD_NEXT, LOCK))(thread, mutex);
    __tsan_acquire(mutex);
}

SWIFT bool try_lock(SELF mutex) {
    bool is_taken = ((__typeof__(try_lock) *)dlsym(RTLD_NEXT, TRY_LOCK))(mutex);
    if (is_taken) __tsan_acquire(mutex);
    return is_taken;
}

SWIFT void unlock(SELF mutex) {
    __tsan_release(mutex);
    ((__typeof__(unlock) *)dlsym(RTLD_NEXT, UNLOCK))(mutex);
}
