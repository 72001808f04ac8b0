#define _GNU_SOURCE
#include "cfiles.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <linux/limits.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

static long closing(int first, int second, long result) {
    int error = errno;
    close(first);
    close(second);
    errno = error;
    return result;
}

static int copy_data(int source, int target, off_t start, off_t limit) {
    for (off_t place = lseek(source, start, SEEK_DATA); place < limit; place = lseek(source, place, SEEK_DATA)) {
        if (place < 0 && errno != ENXIO) return -1;
        if (place < 0) break;
        off_t end = lseek(source, place, SEEK_HOLE);
        if (end < 0 || lseek(target, place, SEEK_SET) < 0) return -1;
        if (end > limit) end = limit;
        while (place < end) {
            if (sendfile(target, source, &place, end - place) <= 0) return -1;
        }
    }
    return ftruncate(target, lseek(source, 0, SEEK_END));
}

int cfiles_copy_data(const char *source, const char *target) {
    int from = open(source, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (from < 0) return -1;
    // Pages that are read ahead would turn reserved space into data.
    posix_fadvise(from, 0, 0, POSIX_FADV_RANDOM);
    int to = open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return (int)closing(from, to, to < 0 ? -1 : copy_data(from, to, 0, LONG_MAX));
}

int cfiles_copy_part(const char *source, const char *target, long start, long end) {
    int from = open(source, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (from < 0) return -1;
    posix_fadvise(from, 0, 0, POSIX_FADV_RANDOM);
    int to = open(target, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
    // The old bytes must go even where the source has a hole.
    if (to < 0 || fallocate(to, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, start, end - start) != 0) {
        return (int)closing(from, to, -1);
    }
    return (int)closing(from, to, copy_data(from, to, start, end));
}

int cfiles_copy_attributes(const char *source, const char *target) {
    char names[XATTR_LIST_MAX];
    char value[XATTR_SIZE_MAX];
    ssize_t length = llistxattr(source, names, sizeof names);
    for (ssize_t place = 0; place < length; place += strlen(names + place) + 1) {
        if (strncmp(names + place, "user.", 5) != 0) continue;
        ssize_t size = lgetxattr(source, names + place, value, sizeof value);
        if (size < 0 || lsetxattr(target, names + place, value, size, 0) != 0) return -1;
    }
    struct stat facts;
    if (lstat(source, &facts) != 0 || lchown(target, facts.st_uid, facts.st_gid) != 0) return -1;
    struct timespec times[] = {facts.st_atim, facts.st_mtim};
    return chmod(target, facts.st_mode & 07777) == 0 ? utimensat(AT_FDCWD, target, times, 0) : -1;
}

static long copy_changes(int source, int target, long sector_bytes, long most) {
    char new[64 << 10];
    char old[sizeof new];
    long changed = 0;
    for (off_t start = 0; (start = lseek(source, start, SEEK_DATA)) >= 0; start += sizeof new) {
        ssize_t new_length = pread(source, new, sizeof new, start);
        ssize_t old_length = pread(target, old, sizeof old, start);
        if (new_length < 0 || old_length < 0) return -1;
        for (long place = 0; place < new_length; place += sector_bytes) {
            long size = new_length - place < sector_bytes ? new_length - place : sector_bytes;
            if (place + size <= old_length && memcmp(new + place, old + place, size) == 0) continue;
            if (changed++ < most && pwrite(target, new + place, size, start + place) != size) return -1;
        }
    }
    return changed;
}

long cfiles_copy_changes(const char *source, const char *target, long sector_bytes, long most) {
    int from = open(source, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (from < 0) return -1;
    posix_fadvise(from, 0, 0, POSIX_FADV_RANDOM);
    int to = open(target, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    return closing(from, to, to < 0 ? -1 : copy_changes(from, to, sector_bytes, most));
}

enum { page_bytes = 4096, header_bytes = 64 };

static _Bool has_text(const char *pages, size_t length, const char *text) {
    size_t size = strlen(text);
    if (memmem(pages, length, text, size)) return 1;
    for (size_t page = page_bytes; page < length; page += page_bytes) {
        size_t reach = length - page < header_bytes + size ? length - page : header_bytes + size;
        for (size_t head = 1; head < size; head++) {
            if (pages[page - 1] != text[head - 1] || memcmp(pages + page - head, text, head) != 0) continue;
            if (memmem(pages + page, reach, text + head, size - head)) return 1;
        }
    }
    return 0;
}

unsigned long cfiles_find(const char *path, const char *texts, int count) {
    int file = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (file < 0) return 0;
    posix_fadvise(file, 0, 0, POSIX_FADV_RANDOM);
    char pages[16 * page_bytes];
    unsigned long found = 0;
    for (off_t start = 0; (start = lseek(file, start, SEEK_DATA)) >= 0; start += sizeof pages - page_bytes) {
        ssize_t length = pread(file, pages, sizeof pages, start);
        if (length <= 0) break;
        const char *text = texts;
        for (int place = 0; place < count; place++) {
            if (!(found >> place & 1) && has_text(pages, length, text)) found |= 1UL << place;
            text += strlen(text) + 1;
        }
    }
    close(file);
    return found;
}

long cfiles_birth(const char *path) {
    struct statx facts;
    if (statx(AT_FDCWD, path, 0, STATX_BTIME, &facts) != 0 || !(facts.stx_mask & STATX_BTIME)) return 0;
    return facts.stx_btime.tv_sec * 1000000000 + facts.stx_btime.tv_nsec;
}

_Bool cfiles_is_synchronous(const char *path) {
    int file = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    long flags = 0;
    ioctl(file, FS_IOC_GETFLAGS, &flags);
    close(file);
    return (flags & (FS_SYNC_FL | FS_DIRSYNC_FL)) != 0;
}
