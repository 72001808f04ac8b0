// A store that costs next to nothing, to measure the clients of system files against.
//
//     echo_store http       serves GET and PUT of /KEY at $PORT
//     echo_store messages   is an adapter or a Maelstrom node; all nodes but n0 pass requests on to n0
//
// Over HTTP, a request takes $WORK_US microseconds of processor time more. That varies by 3 % between starts.
// It reads only what coordbench and wrk write. Keys end in a letter and a number.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum { KEYS = 4096, VALUE = 512, BUFFER = 1 << 20, CONNECTIONS = 1024, REQUEST = 2048 };

struct slot {
    int length;
    char bytes[VALUE];
};

static struct slot slots[KEYS];

// The slot of the key that ends just before `end`. Those of the self-test, which have a p, come after the load's.
static struct slot *slot_of(const char *end) {
    const char *digits = end;
    while (digits[-1] >= '0' && digits[-1] <= '9') digits--;
    return &slots[(atoi(digits) + (digits[-1] == 'p' ? KEYS / 2 : 0)) % KEYS];
}

static void store(struct slot *slot, const char *bytes, long length) {
    slot->length = length < VALUE ? (int)length : VALUE;
    memcpy(slot->bytes, bytes, slot->length);
}

static void write_all(int fd, const char *bytes, long length) {
    for (long count; length > 0 && (count = write(fd, bytes, length)) > 0; length -= count) bytes += count;
}

static long work_ns;

static long processor_ns(void) {
    struct timespec time;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return time.tv_sec * 1000000000L + time.tv_nsec;
}

static void draw_work(void) {
    if (!getenv("WORK_US")) return;
    srand48(processor_ns() ^ getpid());
    // The sum of twelve uniform numbers is close to normal.
    double deviate = -6;
    for (int draw = 0; draw < 12; draw++) deviate += drand48();
    work_ns = atof(getenv("WORK_US")) * 1000 * (1 + 0.03 * deviate);
}

static void work(void) {
    if (work_ns == 0) return;
    for (long end = processor_ns() + work_ns; processor_ns() < end;) continue;
}

// Answers a request if it is complete, and returns whether it was.
static int serve_request(int fd, char *request, int length) {
    char answer[REQUEST], *body = strstr(request, "\r\n\r\n"), *size = strstr(request, "Content-Length: ");
    if (!body || body + 4 + (size ? atoi(size + 16) : 0) > request + length) return 0;
    struct slot *slot = slot_of(strchr(request + 4, ' '));
    int is_read = request[0] == 'G', count = is_read ? slot->length : 0;
    if (!is_read) store(slot, body + 4, request + length - body - 4);
    int head = sprintf(answer, "HTTP/1.1 %d OK\r\nContent-Length: %d\r\n\r\n", slot->length ? 200 : 404, count);
    memcpy(answer + head, slot->bytes, count);
    work();
    write_all(fd, answer, head + count);
    return 1;
}

static int serve_http(void) {
    static char requests[CONNECTIONS][REQUEST];
    static int lengths[CONNECTIONS];
    struct sockaddr_in address = {AF_INET, htons(atoi(getenv("PORT"))), {htonl(INADDR_LOOPBACK)}, {0}};
    draw_work();
    int listener = socket(AF_INET, SOCK_STREAM, 0), poll = epoll_create1(0), on = 1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, CONNECTIONS)) return 1;
    epoll_ctl(poll, EPOLL_CTL_ADD, listener, &(struct epoll_event){EPOLLIN, {.fd = listener}});
    for (struct epoll_event events[64];;) {
        for (int ready = epoll_wait(poll, events, 64, -1); ready-- > 0;) {
            int fd = events[ready].data.fd;
            if (fd == listener) {
                if ((fd = accept(listener, NULL, NULL)) < 0 || fd >= CONNECTIONS) return 1;
                lengths[fd] = 0;
                epoll_ctl(poll, EPOLL_CTL_ADD, fd, &(struct epoll_event){EPOLLIN, {.fd = fd}});
                continue;
            }
            long count = read(fd, requests[fd] + lengths[fd], REQUEST - 1 - lengths[fd]);
            if (count <= 0) {
                close(fd);
                continue;
            }
            requests[fd][lengths[fd] += count] = 0;
            if (serve_request(fd, requests[fd], lengths[fd])) lengths[fd] = 0;
        }
    }
}

static char *put(char *output, const char *start, const char *end) { return mempcpy(output, start, end - start); }

// Appends the answer to a line, or the line for n0.
static char *serve_line(char *output, char *line) {
    char *source = strstr(line, "\"src\":") + 6, *destination = strchr(source, ',') + 8;
    char *body = strchr(destination, ','), *type = body + 17, *id = strstr(type, "\"msg_id\":") + 9;
    if (*type != 'i' && destination[2] != '0') {
        destination[2] = '0';
        return stpcpy(stpcpy(output, line), "\n");
    }
    output = put(stpcpy(output, "{\"src\":"), destination, body);
    output = put(stpcpy(output, ",\"dest\":"), source, destination - 8);
    output = put(stpcpy(output, ",\"body\":{\"in_reply_to\":"), id, id + strspn(id, "0123456789"));
    if (*type == 'i') return stpcpy(output, ",\"type\":\"init_ok\"}}\n");
    char *key_end = strchr(strchr(type, ',') + 1, ',');
    struct slot *slot = slot_of(key_end - (key_end[-1] == '"'));
    if (*type == 'w') {
        store(slot, key_end + 9, id - 10 - key_end - 9);
        return stpcpy(output, ",\"type\":\"write_ok\"}}\n");
    }
    if (*type != 'r') return stpcpy(output, ",\"type\":\"error\",\"code\":22}}\n");
    if (!slot->length) return stpcpy(output, ",\"type\":\"error\",\"code\":20}}\n");
    output = put(stpcpy(output, ",\"type\":\"read_ok\",\"value\":"), slot->bytes, slot->bytes + slot->length);
    return stpcpy(output, "}}\n");
}

static int serve_messages(void) {
    static char input[BUFFER], output[16 * BUFFER];
    for (long kept = 0, count; (count = read(0, input + kept, BUFFER - kept)) > 0;) {
        char *line = input, *end = input + kept + count, *next = output;
        for (char *stop; (stop = memchr(line, '\n', end - line)); line = stop + 1) {
            *stop = 0;
            next = serve_line(next, line);
        }
        write_all(1, output, next - output);
        memmove(input, line, kept = end - line);
    }
    return 0;
}

int main(int count, char **words) { return count == 2 && !strcmp(words[1], "http") ? serve_http() : serve_messages(); }
