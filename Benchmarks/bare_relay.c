// The messages and syncs of replicated writes, without any protocol.
//
//     bare_relay SECONDS            one write at a time; prints the median latency in nanoseconds
//     bare_relay SECONDS IN_FLIGHT  that many on 16 connections; prints the writes a second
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

enum { PAGE_BYTES = 4096, LOG_BYTES = 8 << 20, MOST_SAMPLES = 1 << 20, CLIENTS = 16, MOST_IN_FLIGHT = 1024 };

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

// Waits for at least one item, and returns the number of those that were read.
static long get_some(int socket, void *items, long size, long most) {
    long count = recv(socket, items, size * most, 0);
    CHECK(count > 0);
    long missing = (size - count % size) % size;
    if (missing > 0) get(socket, (char *)items + count, missing);
    return (count + missing) / size;
}

// Syncs the requests from a socket to a log, and acknowledges the last one of each batch.
static void *keep_log(void *argument) {
    static char zeros[PAGE_BYTES];
    char name[] = "bare-relay-XXXXXX";
    int socket = *(int *)argument, log = mkstemp(name);
    // The file stays in the current folder, because btrfs may skip the sync of a file without a name.
    CHECK(log >= 0);
    for (long filled = 0; filled < LOG_BYTES; filled += PAGE_BYTES) CHECK(write(log, zeros, PAGE_BYTES) == PAGE_BYTES);
    CHECK(fsync(log) == 0);
    struct request batch[MOST_IN_FLIGHT];
    for (long offset = 0, count;; offset = (offset + count) % (LOG_BYTES - (long)sizeof batch)) {
        count = get_some(socket, batch, sizeof *batch, MOST_IN_FLIGHT) * sizeof *batch;
        CHECK(pwrite(log, batch, count, offset) == count && fdatasync(log) == 0);
        put(socket, &batch[count / sizeof *batch - 1].number, sizeof(long));
    }
}

// The sockets are those of the three logs, and then the clients'. Each pass sends once on each socket at most.
static void lead(struct pollfd *sockets, int clients) {
    static struct request batch[MOST_IN_FLIGHT];
    static long answers[MOST_IN_FLIGHT];
    static int owners[MOST_IN_FLIGHT];
    for (long last = 0, answered = 0, synced[3] = {0};;) {
        CHECK(poll(sockets, 3 + clients, -1) > 0);
        long count = 0;
        for (int client = 0; client < clients; client++) {
            if (!sockets[3 + client].revents) continue;
            long end = count + get_some(sockets[3 + client].fd, batch + count, sizeof *batch, MOST_IN_FLIGHT - count);
            for (; count < end; count++) {
                batch[count].number = ++last;
                owners[last % MOST_IN_FLIGHT] = client;
            }
        }
        for (int log = 0; log < 3; log++) {
            if (count > 0) put(sockets[log].fd, batch, count * sizeof *batch);
            if (sockets[log].revents) get(sockets[log].fd, &synced[log], sizeof(long));
        }
        long due[CLIENTS] = {0};
        while ((synced[0] > answered) + (synced[1] > answered) + (synced[2] > answered) >= 2)
            due[owners[++answered % MOST_IN_FLIGHT]]++;
        for (int client = 0; client < clients; client++)
            if (due[client] > 0) put(sockets[3 + client].fd, answers, due[client] * sizeof *answers);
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

static long median_latency(int socket, long begin, long end) {
    static long samples[MOST_SAMPLES];
    long taken = 0, answer;
    for (struct request request = {0}; taken < MOST_SAMPLES;) {
        long sent = now();
        if (taken > 0 && sent > end) break;
        put(socket, &request, sizeof request);
        get(socket, &answer, sizeof answer);
        if (sent > begin) samples[taken++] = now() - sent;
    }
    qsort(samples, taken, sizeof *samples, compare);
    return samples[taken / 2];
}

static long rate(int links[CLIENTS][2], int depth, long begin, long end) {
    static struct request requests[MOST_IN_FLIGHT];
    long answers[MOST_IN_FLIGHT], total = 0;
    struct pollfd sockets[CLIENTS];
    for (int client = 0; client < CLIENTS; client++) {
        sockets[client] = (struct pollfd){links[client][1], POLLIN, 0};
        put(sockets[client].fd, requests, depth * sizeof *requests);
    }
    for (long time = now(); time < end; time = now()) {
        CHECK(poll(sockets, CLIENTS, -1) > 0);
        for (int client = 0; client < CLIENTS; client++) {
            if (!sockets[client].revents) continue;
            long count = get_some(sockets[client].fd, answers, sizeof *answers, depth);
            put(sockets[client].fd, requests, count * sizeof *requests);
            if (time > begin) total += count;
        }
    }
    return total * 1e9 / (end - begin);
}

int main(int count, char **arguments) {
    double seconds = count == 2 || count == 3 ? atof(arguments[1]) : 0;
    int clients = count == 3 ? CLIENTS : 1, in_flight = count == 3 ? atoi(arguments[2]) : 1;
    if (!(seconds > 0 && seconds <= 60) || in_flight < 1 || in_flight > MOST_IN_FLIGHT || in_flight % clients != 0)
        return fputs("usage: bare_relay SECONDS [IN_FLIGHT]; up to 60, and a multiple of 16 up to 1024\n", stderr), 64;
    int links[3 + CLIENTS][2];
    for (int link = 0; link < 3 + clients; link++)
        if (link == 2) CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, links[link]) == 0);
        else connect_pair(links[link]);
    // The leader must not wait for its own log.
    CHECK(setsockopt(links[2][0], SOL_SOCKET, SO_SNDBUF, &(int){LOG_BYTES}, sizeof(int)) == 0);
    for (int follower = 0; follower < 2; follower++)
        if (is_child()) keep_log(&links[follower][1]);
    if (is_child()) {
        pthread_t own_log;
        CHECK(pthread_create(&own_log, NULL, keep_log, &links[2][1]) == 0);
        struct pollfd sockets[3 + CLIENTS];
        for (int link = 0; link < 3 + clients; link++) sockets[link] = (struct pollfd){links[link][0], POLLIN, 0};
        lead(sockets, clients);
    }
    // A node that fails ends the wait for an answer.
    alarm(seconds + 30);
    long begin = now() + 500000000, end = begin + seconds * 1e9;
    if (clients == 1) printf("%ld\n", median_latency(links[3][1], begin, end));
    else printf("%ld\n", rate(links + 3, in_flight / clients, begin, end));
}
