// Holds some calls of child processes back, by seccomp_unotify(2). Swift can't call the variadic functions that it needs.
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

// <unistd.h> would move its types into this module.
extern long syscall(long number, ...);

#if defined(__aarch64__)
#define CSECCOMP_ARCHITECTURE AUDIT_ARCH_AARCH64
#else
#define CSECCOMP_ARCHITECTURE AUDIT_ARCH_X86_64
#endif

// Linux 5.19 and newer: only a fatal signal interrupts a sync that has been taken. Older headers lack the name.
#ifndef SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
#define SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV (1UL << 5)
#endif

// From now on each fsync and fdatasync, or each connect, of the calling thread and of the processes that it starts waits
// until it is released. Returns the descriptor that announces them, or -1.
static inline int cseccomp_watch(bool syncs, bool connects) {
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, CSECCOMP_ARCHITECTURE, 0, 4),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 3, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_connect, 2, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, syncs ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, connects ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = {sizeof steps / sizeof steps[0], steps};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return -1;
    unsigned long flags = SECCOMP_FILTER_FLAG_NEW_LISTENER;
    long listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &program);
    // An older kernel refuses the flag that it doesn't know.
    return (int)(listener >= 0 ? listener : syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program));
}

struct cseccomp_call {
    uint64_t id;
    uint32_t thread;
    bool is_connect;
    // Where the argument `addr` of a connect lies in the thread's memory.
    uint64_t address;
};

// Takes the next call that waits. Returns 0, or -1 if its thread has been interrupted or has ended.
static inline int cseccomp_next(int listener, struct cseccomp_call *call) {
    struct seccomp_notif notice = {0};
    if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &notice) != 0) return -1;
    *call = (struct cseccomp_call){notice.id, notice.pid, notice.data.nr == SYS_connect, notice.data.args[1]};
    return 0;
}

// Lets the kernel carry out a call that waits.
static inline int cseccomp_release(int listener, uint64_t id) {
    struct seccomp_notif_resp answer = {.id = id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
    return ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &answer);
}
