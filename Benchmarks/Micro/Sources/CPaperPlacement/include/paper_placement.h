// Placement functions in plain C, written from their papers, as a baseline for the Swift ones. Each pass looks up all
// hashes and returns the sum of the nodes' numbers.
#ifndef PAPER_PLACEMENT_H
#define PAPER_PLACEMENT_H
#include <stddef.h>
#include <stdint.h>

uint64_t paper_jump_pass(const uint64_t *hashes, size_t count, const uint32_t *nodes, int32_t buckets);
uint64_t paper_jumpback_pass(const uint64_t *hashes, size_t count, const uint32_t *nodes, uint32_t buckets);

// A table of `size` slots, filled by nodes whose permutations begin at `offsets` and advance by `skips`.
uint32_t *paper_maglev_make(const uint32_t *offsets, const uint32_t *skips, uint32_t nodes, uint32_t size);
uint64_t paper_maglev_pass(const uint32_t *table, uint32_t size, const uint64_t *hashes, size_t count);

// A ring of points, `perNode` for each node in turn, with an index of equal segments.
struct paper_ring;
struct paper_ring *paper_ring_make(const uint64_t *points, size_t count, size_t perNode);
uint64_t paper_ring_pass(const struct paper_ring *ring, const uint64_t *hashes, size_t count);

#endif
