#include "paper_placement.h"
#include <stdlib.h>
#include <string.h>

// Lamping & Veach 2014, figure 1.
static int32_t jump(uint64_t key, int32_t buckets) {
    int64_t b = -1, j = 0;
    while (j < buckets) {
        b = j;
        key = key * 2862933555777941757ULL + 1;
        j = (int64_t)((double)(b + 1) * ((double)(1LL << 31) / (double)((key >> 33) + 1)));
    }
    return (int32_t)b;
}

uint64_t paper_jump_pass(const uint64_t *hashes, size_t count, const uint32_t *nodes, int32_t buckets) {
    uint64_t sum = 0;
    for (size_t i = 0; i < count; i++) sum += nodes[jump(hashes[i], buckets)];
    return sum;
}

static uint64_t mix(uint64_t z) {
    z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9ULL;
    z = (z ^ (z >> 27)) * 0x94D049BB133111EBULL;
    return z ^ (z >> 31);
}

// Ertl 2024, algorithm 6, with splitmix64 as its generator.
static uint32_t jumpback(uint64_t key, uint32_t n) {
    if (n <= 1) return 0;
    uint64_t state = key + 0x9E3779B97F4A7C15ULL;
    const uint64_t v = mix(state);
    uint32_t u = (uint32_t)(v ^ (v >> 32)) & (UINT32_MAX >> __builtin_clz(n - 1));
    while (u != 0) {
        const uint32_t q = 1u << (31 - __builtin_clz(u));
        uint32_t b = q + ((uint32_t)(v >> ((__builtin_popcount(u) & 1) * 32)) & (q - 1));
        if (b < n) return b;
        for (;;) {
            state += 0x9E3779B97F4A7C15ULL;
            const uint64_t w = mix(state);
            b = (uint32_t)w & (2 * q - 1);
            if (b < q) break;
            if (b < n) return b;
            b = (uint32_t)(w >> 32) & (2 * q - 1);
            if (b < q) break;
            if (b < n) return b;
        }
        u ^= q;
    }
    return 0;
}

uint64_t paper_jumpback_pass(const uint64_t *hashes, size_t count, const uint32_t *nodes, uint32_t buckets) {
    uint64_t sum = 0;
    for (size_t i = 0; i < count; i++) sum += nodes[jumpback(hashes[i], buckets)];
    return sum;
}

// Eisenbud et al. 2016, listing 1.
uint32_t *paper_maglev_make(const uint32_t *offsets, const uint32_t *skips, uint32_t nodes, uint32_t size) {
    uint32_t *entry = malloc(size * sizeof *entry);
    uint32_t *next = calloc(nodes, sizeof *next);
    memset(entry, 0xFF, size * sizeof *entry);
    for (uint32_t n = 0; n < size;) {
        for (uint32_t i = 0; i < nodes && n < size; i++) {
            uint32_t c;
            do c = (uint32_t)((offsets[i] + (uint64_t)next[i]++ * skips[i]) % size);
            while (entry[c] != UINT32_MAX);
            entry[c] = i;
            n++;
        }
    }
    free(next);
    return entry;
}

uint64_t paper_maglev_pass(const uint32_t *table, uint32_t size, const uint64_t *hashes, size_t count) {
    uint64_t sum = 0;
    for (size_t i = 0; i < count; i++) sum += table[hashes[i] % size];
    return sum;
}

struct paper_ring {
    size_t count;
    unsigned shift;
    uint64_t *places;  // sorted, with a sentinel at the end that no hash exceeds
    uint32_t *owners;  // the last one is the first again
    uint32_t *first;   // by segment, the first point in or after it
};

struct point {
    uint64_t place;
    uint32_t owner;
};

static int compare(const void *left, const void *right) {
    const struct point *a = left, *b = right;
    return (a->place > b->place) - (a->place < b->place);
}

// Karger et al. 1997, section 4.
struct paper_ring *paper_ring_make(const uint64_t *points, size_t count, size_t perNode) {
    struct point *sorted = malloc(count * sizeof *sorted);
    for (size_t i = 0; i < count; i++) sorted[i] = (struct point){points[i], (uint32_t)(i / perNode)};
    qsort(sorted, count, sizeof *sorted, compare);
    struct paper_ring *ring = malloc(sizeof *ring);
    unsigned bits = 1;
    while ((1ULL << bits) < count) bits++;
    ring->count = count;
    ring->shift = 64 - bits;
    ring->places = malloc((count + 1) * sizeof *ring->places);
    ring->owners = malloc((count + 1) * sizeof *ring->owners);
    ring->first = malloc(sizeof *ring->first << bits);
    for (size_t i = 0; i < count; i++) {
        ring->places[i] = sorted[i].place;
        ring->owners[i] = sorted[i].owner;
    }
    ring->places[count] = UINT64_MAX;
    ring->owners[count] = ring->owners[0];
    size_t next = 0;
    for (uint64_t segment = 0; segment < 1ULL << bits; segment++) {
        while (next < count && ring->places[next] < segment << ring->shift) next++;
        ring->first[segment] = (uint32_t)next;
    }
    free(sorted);
    return ring;
}

uint64_t paper_ring_pass(const struct paper_ring *ring, const uint64_t *hashes, size_t count) {
    uint64_t sum = 0;
    for (size_t i = 0; i < count; i++) {
        size_t at = ring->first[hashes[i] >> ring->shift];
        while (ring->places[at] < hashes[i]) at++;
        sum += ring->owners[at];
    }
    return sum;
}
