// Locks in plain C, written from the papers, as a yardstick for those of the ThreadLocks target.
#ifndef PAPER_LOCKS_H
#define PAPER_LOCKS_H
#include <stdint.h>

// Runs threads that compete for one lock: lock, count, work for `section` rounds, unlock, work for `think` rounds.
// Returns total acquisitions per second, 0 if mutual exclusion was violated, or -1 if no lock has this name.
double paper_locks_pace(const char *name, int threads, uint64_t nanoseconds, uint64_t section, uint64_t think);
#endif
