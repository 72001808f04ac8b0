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

// The calls that a filter shows, in groups.
#define CSECCOMP_SYNCS 1u
#define CSECCOMP_SOCKETS 2u
// Everything else that can make data durable, each open for writing, and each truncation.
#define CSECCOMP_DURABILITY 4u
// Each write or send except on the standard streams, and each change of a name in a folder.
#define CSECCOMP_REQUESTS 8u

// RWF_DSYNC | RWF_SYNC.
#define CSECCOMP_SYNCING_FLAGS 6u

// Only x86-64 has these calls.
#ifndef SYS_open
#define SYS_open 0xFFFFFFF0
#define SYS_creat 0xFFFFFFF1
#define SYS_unlink 0xFFFFFFF2
#define SYS_rename 0xFFFFFFF3
#define SYS_link 0xFFFFFFF4
#define SYS_rmdir 0xFFFFFFF5
#define SYS_mkdir 0xFFFFFFF6
#define SYS_symlink 0xFFFFFFF7
#endif

#define CSECCOMP_ON(number, action) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, 1), BPF_STMT(BPF_RET | BPF_K, action)
#define CSECCOMP_ON_FLAGS_ELSE(number, argument, flags, action, otherwise)                   \
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, 4),                                       \
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[argument])),   \
        BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, flags, 0, 1), BPF_STMT(BPF_RET | BPF_K, action), \
        BPF_STMT(BPF_RET | BPF_K, otherwise)
#define CSECCOMP_ON_FLAGS(number, argument, flags, action) \
    CSECCOMP_ON_FLAGS_ELSE(number, argument, flags, action, SECCOMP_RET_ALLOW)
#define CSECCOMP_ON_OWN_DESCRIPTOR(number, action)                                    \
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, 4),                                \
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[0])),   \
        BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, 2, 0, 1), BPF_STMT(BPF_RET | BPF_K, action), \
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)

// From now on these calls of the calling thread and of the processes that it starts wait until they are released.
// Returns the descriptor that announces them, or -1.
static inline int cseccomp_watch(unsigned groups) {
    // O_WRONLY | O_RDWR, and MS_SYNC.
    enum { writing = 3, waiting = 4 };
    uint32_t syncs = groups & CSECCOMP_SYNCS ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ALLOW;
    uint32_t sockets = groups & CSECCOMP_SOCKETS ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ALLOW;
    uint32_t others = groups & CSECCOMP_DURABILITY ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ALLOW;
    uint32_t requests = groups & CSECCOMP_REQUESTS ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ALLOW;
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, CSECCOMP_ARCHITECTURE, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, others),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        CSECCOMP_ON(SYS_fsync, syncs),
        CSECCOMP_ON(SYS_fdatasync, syncs),
        CSECCOMP_ON(SYS_connect, sockets),
        CSECCOMP_ON(SYS_bind, sockets),
        CSECCOMP_ON(SYS_sync, others),
        CSECCOMP_ON(SYS_syncfs, others),
        CSECCOMP_ON(SYS_io_submit, others),
        CSECCOMP_ON(SYS_io_uring_setup, others),
        CSECCOMP_ON(SYS_openat2, others),
        CSECCOMP_ON(SYS_creat, others),
        CSECCOMP_ON(SYS_ftruncate, others),
        CSECCOMP_ON(SYS_truncate, others),
        CSECCOMP_ON_OWN_DESCRIPTOR(SYS_write, requests),
        CSECCOMP_ON_OWN_DESCRIPTOR(SYS_writev, requests),
        CSECCOMP_ON_OWN_DESCRIPTOR(SYS_sendto, requests),
        CSECCOMP_ON_OWN_DESCRIPTOR(SYS_sendmsg, requests),
        CSECCOMP_ON_OWN_DESCRIPTOR(SYS_sendmmsg, requests),
        CSECCOMP_ON_OWN_DESCRIPTOR(SYS_pwrite64, requests),
        CSECCOMP_ON_OWN_DESCRIPTOR(SYS_pwritev, requests),
        CSECCOMP_ON_OWN_DESCRIPTOR(SYS_sendfile, requests),
        CSECCOMP_ON(SYS_copy_file_range, requests),
        CSECCOMP_ON(SYS_splice, requests),
        CSECCOMP_ON(SYS_fallocate, requests),
        CSECCOMP_ON(SYS_mkdir, requests),
        CSECCOMP_ON(SYS_mkdirat, requests),
        CSECCOMP_ON(SYS_symlink, requests),
        CSECCOMP_ON(SYS_symlinkat, requests),
        CSECCOMP_ON(SYS_unlink, requests),
        CSECCOMP_ON(SYS_unlinkat, requests),
        CSECCOMP_ON(SYS_rename, requests),
        CSECCOMP_ON(SYS_renameat, requests),
        CSECCOMP_ON(SYS_renameat2, requests),
        CSECCOMP_ON(SYS_link, requests),
        CSECCOMP_ON(SYS_linkat, requests),
        CSECCOMP_ON(SYS_rmdir, requests),
        CSECCOMP_ON_FLAGS(SYS_open, 1, writing, others),
        CSECCOMP_ON_FLAGS(SYS_openat, 2, writing, others),
        CSECCOMP_ON_FLAGS(SYS_msync, 2, waiting, others),
        CSECCOMP_ON_FLAGS_ELSE(SYS_pwritev2, 5, CSECCOMP_SYNCING_FLAGS, others, requests),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = {sizeof steps / sizeof steps[0], steps};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return -1;
    unsigned long flags = SECCOMP_FILTER_FLAG_NEW_LISTENER;
    long listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &program);
    // An older kernel refuses the flag that it doesn't know.
    return (int)(listener >= 0 ? listener : syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program));
}

enum cseccomp_kind {
    // fsync and fdatasync.
    CSECCOMP_FSYNC,
    CSECCOMP_MSYNC,
    // sync and syncfs.
    CSECCOMP_OTHER_SYNC,
    // A pwritev2 that carries its own sync.
    CSECCOMP_SYNCED_WRITE,
    CSECCOMP_CONNECT,
    CSECCOMP_BIND,
    // Also a send.
    CSECCOMP_WRITE,
    CSECCOMP_CHANGE_OF_NAME,
    CSECCOMP_OPEN,
    // openat2, whose flags lie in memory.
    CSECCOMP_OPEN_HOW,
    // ftruncate and truncate.
    CSECCOMP_TRUNCATE,
    // io_submit.
    CSECCOMP_SUBMIT,
    // io_uring_setup.
    CSECCOMP_RING,
    // Any call of a program for another architecture.
    CSECCOMP_FOREIGN,
};

struct cseccomp_call {
    uint64_t id;
    uint32_t thread;
    enum cseccomp_kind kind;
    // The file, the socket, or the folder in which a path begins; negative for the working folder.
    int descriptor;
    // Where the socket address, the path or the range of an msync lies in the thread's memory.
    uint64_t address;
    // The flags of an open, or where they lie. It is 0 for fsync, and 1 for fdatasync.
    uint64_t flags;
    // The bytes of that range, or a file's new size.
    uint64_t length;
};

static inline enum cseccomp_kind cseccomp_kind_of(const struct seccomp_data *data) {
    if (data->arch != CSECCOMP_ARCHITECTURE) return CSECCOMP_FOREIGN;
    switch ((uint32_t)data->nr) {
    case SYS_fsync: case SYS_fdatasync: return CSECCOMP_FSYNC;
    case SYS_msync: return CSECCOMP_MSYNC;
    case SYS_pwritev2: return data->args[5] & CSECCOMP_SYNCING_FLAGS ? CSECCOMP_SYNCED_WRITE : CSECCOMP_WRITE;
    case SYS_connect: return CSECCOMP_CONNECT;
    case SYS_bind: return CSECCOMP_BIND;
    case SYS_write: case SYS_writev: case SYS_pwrite64: case SYS_pwritev: case SYS_sendfile: case SYS_copy_file_range:
    case SYS_splice: case SYS_fallocate: case SYS_sendto: case SYS_sendmsg: case SYS_sendmmsg: return CSECCOMP_WRITE;
    case SYS_unlink: case SYS_unlinkat: case SYS_rename: case SYS_renameat: case SYS_renameat2:
    case SYS_mkdir: case SYS_mkdirat: case SYS_symlink: case SYS_symlinkat:
    case SYS_link: case SYS_linkat: case SYS_rmdir: return CSECCOMP_CHANGE_OF_NAME;
    case SYS_open: case SYS_creat: case SYS_openat: return CSECCOMP_OPEN;
    case SYS_openat2: return CSECCOMP_OPEN_HOW;
    case SYS_ftruncate: case SYS_truncate: return CSECCOMP_TRUNCATE;
    case SYS_io_submit: return CSECCOMP_SUBMIT;
    case SYS_io_uring_setup: return CSECCOMP_RING;
    default: return CSECCOMP_OTHER_SYNC;
    }
}

// Takes the next call that waits. Returns 0, or -1 if its thread has been interrupted or has ended.
static inline int cseccomp_next(int listener, struct cseccomp_call *call) {
    struct seccomp_notif notice = {0};
    if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &notice) != 0) return -1;
    const __u64 *given = notice.data.args;
    uint32_t number = (uint32_t)notice.data.nr;
    *call = (struct cseccomp_call){notice.id, notice.pid, cseccomp_kind_of(&notice.data), (int)given[0], given[1], given[2], 0};
    if (number == SYS_msync) {
        call->address = given[0];
        call->length = given[1];
    }
    bool isPathFirst = number == SYS_unlink || number == SYS_rename || number == SYS_link || number == SYS_rmdir
        || number == SYS_mkdir || number == SYS_symlink || number == SYS_symlinkat;
    if (isPathFirst) {
        call->descriptor = -1;
        call->address = given[0];
    }
    if (number == SYS_copy_file_range || number == SYS_splice) call->descriptor = (int)given[2];
    if (number == SYS_fsync || number == SYS_fdatasync) call->flags = number == SYS_fdatasync;
    if (number == SYS_ftruncate || number == SYS_truncate) call->length = given[1];
    if (number == SYS_open || number == SYS_creat || number == SYS_truncate) {
        call->descriptor = -1;
        call->address = given[0];
        // creat stands for O_WRONLY and O_TRUNC.
        call->flags = number == SYS_open ? given[1] : 01 | 01000;
    }
    return 0;
}

// Lets the kernel carry out a call that waits.
static inline int cseccomp_release(int listener, uint64_t id) {
    struct seccomp_notif_resp answer = {.id = id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
    return ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &answer);
}

// Fails with ENOENT once the thread of a call has been interrupted or has ended.
static inline int cseccomp_check(int listener, uint64_t id) { return ioctl(listener, SECCOMP_IOCTL_NOTIF_ID_VALID, &id); }

// Ends a call that waits with an error number, or with 0, and doesn't carry it out.
static inline int cseccomp_answer(int listener, uint64_t id, int error) {
    struct seccomp_notif_resp answer = {.id = id, .error = -error};
    return ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &answer);
}

// Returns a copy of another process's descriptor, or -1. It needs Linux 5.6.
static inline int cseccomp_copy_descriptor(int process, int descriptor) {
    long handle = syscall(SYS_pidfd_open, process, 0);
    if (handle < 0) return -1;
    long copy = syscall(SYS_pidfd_getfd, handle, descriptor, 0);
    syscall(SYS_close, handle);
    return (int)copy;
}

// Makes a socket drop all that arrives, or undoes that. Returns 0 or -1.
static inline int cseccomp_deafen(int socket, bool is_deaf) {
    struct sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
    struct sock_fprog program = {1, &drop};
    enum { level = 1, attach = 26, detach = 27 };  // SOL_SOCKET, SO_ATTACH_FILTER and SO_DETACH_FILTER
    return (int)syscall(SYS_setsockopt, socket, level, is_deaf ? attach : detach, &program, sizeof program);
}

// Sends a signal to one thread. One for its process may go to a thread that waits in a call, and then reaches no other.
static inline void cseccomp_signal_thread(int process, int thread, int number) { syscall(SYS_tgkill, process, thread, number); }
