// The messages and syncs of one replicated write, without any protocol. Prints the median latency in nanoseconds.
//
//     bare_relay SECONDS
//
// A client, a leader and two followers are four processes on loopback TCP. The leader forwards each request, and answers
// once two of the three logs have synced it. The logs are files in the current folder.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define CHECK(condition) ((condition) ? (void)0 : (perror(#condition), exit(1)))

enum { PAGE_BYTES = 4096, LOG_BYTES = 8 << 20, MOST_SAMPLES = 1 << 20 };

// A write of 256 bytes, with about as many bytes around it as in raft's log.
struct request {
    long number;
    char rest[320];
};

static long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000000L + time.tv_nsec;
}

static void connect_pair(int ends[2]) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t length = sizeof address;
    int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    CHECK(bind(listener, (struct sockaddr *)&address, length) == 0 && listen(listener, 1) == 0);
    CHECK(getsockname(listener, (struct sockaddr *)&address, &length) == 0);
    ends[0] = socket(AF_INET, SOCK_STREAM, 0);
    CHECK(connect(ends[0], (struct sockaddr *)&address, length) == 0 && (ends[1] = accept(listener, NULL, NULL)) >= 0);
    for (int end = 0; end < 2; end++) CHECK(setsockopt(ends[end], IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0);
    close(listener);
}

static void put(int socket, const void *bytes, long count) { CHECK(send(socket, bytes, count, 0) == count); }

static void get(int socket, void *bytes, long count) { CHECK(recv(socket, bytes, count, MSG_WAITALL) == count); }

// Syncs the requests from a socket to a log, and acknowledges the last one of each batch.
static void *keep_log(void *argument) {
    static char zeros[PAGE_BYTES];
    char name[] = "bare-relay-XXXXXX";
    int socket = *(int *)argument, log = mkstemp(name);
    // The file stays in the current folder, because btrfs may skip the sync of a file without a name.
    CHECK(log >= 0);
    for (long filled = 0; filled < LOG_BYTES; filled += PAGE_BYTES) CHECK(write(log, zeros, PAGE_BYTES) == PAGE_BYTES);
    CHECK(fsync(log) == 0);
    struct request batch[64];
    for (long offset = 0, count;; offset = (offset + count) % (LOG_BYTES - (long)sizeof batch)) {
        CHECK((count = recv(socket, batch, sizeof batch, 0)) > 0);
        long missing = (sizeof *batch - count % sizeof *batch) % sizeof *batch;
        if (missing > 0) get(socket, (char *)batch + count, missing);
        count += missing;
        CHECK(pwrite(log, batch, count, offset) == count && fdatasync(log) == 0);
        put(socket, &batch[count / sizeof *batch - 1].number, sizeof(long));
    }
}

// The sockets are those of the three logs, and then the client's.
static void lead(struct pollfd sockets[4]) {
    struct request request = {0};
    for (long answered = 0, synced[3] = {0};;) {
        CHECK(poll(sockets, 4, -1) > 0);
        if (sockets[3].revents) get(sockets[3].fd, &request, sizeof request);
        int copies = 0;
        for (int log = 0; log < 3; log++) {
            if (sockets[3].revents) put(sockets[log].fd, &request, sizeof request);
            if (sockets[log].revents) get(sockets[log].fd, &synced[log], sizeof(long));
            copies += synced[log] == request.number;
        }
        if (copies < 2 || answered == request.number) continue;
        answered = request.number;
        put(sockets[3].fd, &answered, sizeof answered);
    }
}

// Forks a process that ends with this one, and returns whether the caller is that process.
static int is_child(void) {
    pid_t child = fork();
    CHECK(child >= 0 && (child > 0 || prctl(PR_SET_PDEATHSIG, SIGKILL) == 0));
    return child == 0;
}

static int compare(const void *one, const void *other) {
    return (*(const long *)one > *(const long *)other) - (*(const long *)one < *(const long *)other);
}

int main(int count, char **arguments) {
    double seconds = count == 2 ? atof(arguments[1]) : 0;
    if (!(seconds > 0 && seconds <= 60)) return fputs("usage: bare_relay SECONDS, at most 60\n", stderr), 64;
    int links[4][2];
    for (int link = 0; link < 4; link++)
        if (link == 2) CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, links[link]) == 0);
        else connect_pair(links[link]);
    for (int follower = 0; follower < 2; follower++)
        if (is_child()) keep_log(&links[follower][1]);
    if (is_child()) {
        pthread_t own_log;
        CHECK(pthread_create(&own_log, NULL, keep_log, &links[2][1]) == 0);
        struct pollfd sockets[4];
        for (int link = 0; link < 4; link++) sockets[link] = (struct pollfd){links[link][0], POLLIN, 0};
        lead(sockets);
    }
    // A node that fails ends the wait for an answer.
    alarm(seconds + 30);
    static long samples[MOST_SAMPLES];
    long taken = 0, begin = now() + 500000000, answer;
    for (struct request request = {.number = 1}; taken < MOST_SAMPLES; request.number++) {
        long sent = now();
        if (taken > 0 && sent > begin + seconds * 1e9) break;
        put(links[3][1], &request, sizeof request);
        get(links[3][1], &answer, sizeof answer);
        if (sent > begin) samples[taken++] = now() - sent;
    }
    qsort(samples, taken, sizeof *samples, compare);
    printf("%ld\n", samples[taken / 2]);
}
