#include "chosts.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <stddef.h>
#include <sys/socket.h>

enum { most_destinations = 128, destination_offset = ETH_HLEN + 16 };

int chosts_tap(int socket, int device) {
    int yes = 1;
    // The kernel lowers this to `net.core.rmem_max`.
    int room = 32 << 20;
    setsockopt(socket, SOL_SOCKET, SO_RCVBUF, &room, sizeof room);
    if (setsockopt(socket, SOL_PACKET, PACKET_VNET_HDR, &yes, sizeof yes) != 0) return -1;
    if (chosts_filter(socket, NULL, 0) != 0) return -1;
    struct sockaddr_ll address = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_IP), .sll_ifindex = device};
    return bind(socket, (struct sockaddr *)&address, sizeof address);
}

int chosts_filter(int tap, const uint32_t *destinations, int count) {
    if (count > most_destinations) {
        errno = E2BIG;
        return -1;
    }
    struct sock_filter steps[most_destinations + 3] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, destination_offset)};
    for (int place = 0; place < count; place++) {
        steps[1 + place] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, destinations[place], count - place, 0);
    }
    steps[1 + count] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0);
    steps[2 + count] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, UINT32_MAX);
    struct sock_fprog program = {count + 3, steps};
    return setsockopt(tap, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
}

unsigned chosts_drops(int tap) {
    struct tpacket_stats counts = {0};
    socklen_t length = sizeof counts;
    getsockopt(tap, SOL_PACKET, PACKET_STATISTICS, &counts, &length);
    return counts.tp_drops;
}
