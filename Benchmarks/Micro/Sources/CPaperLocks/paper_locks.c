// One struct, one lock function and one unlock function for each paper. PACE generates the measured loop, so that the
// compiler sees all of it at once. Threads wait as in the Swift locks: 64 pauses, then they yield or sleep.
#define _GNU_SOURCE
#include "paper_locks.h"
#include <linux/futex.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define ALONE _Alignas(128)
enum { SPIN_LIMIT = 64, GRACE = 8 };

static inline void pause_once(void) {
#if defined(__x86_64__)
    __builtin_ia32_pause();
#else
    __asm__ __volatile__("yield" ::: "memory");
#endif
}

static inline bool spin(unsigned *spent, unsigned pauses) {
    if (*spent >= SPIN_LIMIT) return false;
    *spent += pauses;
    while (pauses-- > 0) pause_once();
    return true;
}

static inline void wait_a_little(unsigned *spent, unsigned pauses) {
    if (!spin(spent, pauses)) sched_yield();
}

static void futex_wait(_Atomic uint32_t *word, uint32_t expected) {
    syscall(SYS_futex, word, FUTEX_WAIT_PRIVATE, expected, NULL, NULL, 0);
}

static void futex_wake(_Atomic uint32_t *word) { syscall(SYS_futex, word, FUTEX_WAKE_PRIVATE, 1, NULL, NULL, 0); }

static inline uint64_t random_next(uint64_t *state) {
    uint64_t mixed = *state += 0x9E3779B97F4A7C15u;
    mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9u;
    mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EBu;
    return mixed ^ (mixed >> 31);
}

static inline uint32_t random_below(uint64_t *state, uint32_t bound) {
    return (uint32_t)(((random_next(state) >> 32) * bound) >> 32);
}

// A queue node, and all else that a thread needs.
typedef struct node {
    ALONE _Atomic uint32_t gate; // 0 closed, 1 open, 2 queue again, 3 closed with a sleeper
    _Atomic(struct node *) next;
    struct node *newer, *older;
    struct node *own, *before; // of CLH
    uint32_t ticket;
    uint64_t random;
} node;

// Anderson 1990: test-and-set.
typedef struct { ALONE atomic_bool held; } tas;
static inline void tas_lock(tas *lock, node *me) {
    (void)me;
    unsigned spent = 0;
    while (atomic_exchange_explicit(&lock->held, true, memory_order_acquire)) wait_a_little(&spent, 1);
}
static inline void tas_unlock(tas *lock, node *me) {
    (void)me;
    atomic_store_explicit(&lock->held, false, memory_order_release);
}

// Rudolph & Segall 1984, Anderson 1990: test-and-test-and-set with exponential back-off.
typedef struct { ALONE atomic_bool held; } ttas;
static void ttas_contend(ttas *lock, node *me) {
    unsigned spent = 0;
    for (uint32_t range = 4;; range = range * 2 > 64 ? 64 : range * 2) {
        while (atomic_load_explicit(&lock->held, memory_order_relaxed)) wait_a_little(&spent, 4);
        if (!atomic_exchange_explicit(&lock->held, true, memory_order_acquire)) return;
        wait_a_little(&spent, 1 + random_below(&me->random, range));
    }
}
static inline void ttas_lock(ttas *lock, node *me) {
    if (atomic_exchange_explicit(&lock->held, true, memory_order_acquire)) ttas_contend(lock, me);
}
static inline void ttas_unlock(ttas *lock, node *me) {
    (void)me;
    atomic_store_explicit(&lock->held, false, memory_order_release);
}

// Mellor-Crummey & Scott 1991, section 2.2: ticket lock with proportional back-off.
typedef struct { ALONE _Atomic uint32_t next; ALONE _Atomic uint32_t serving; } ticket;
static inline void ticket_lock(ticket *lock, node *me) {
    me->ticket = atomic_fetch_add_explicit(&lock->next, 1, memory_order_relaxed);
    unsigned spent = 0;
    for (;;) {
        uint32_t ahead = me->ticket - atomic_load_explicit(&lock->serving, memory_order_acquire);
        if (ahead == 0) return;
        wait_a_little(&spent, ahead > SPIN_LIMIT / 4 ? SPIN_LIMIT : ahead * 4);
    }
}
static inline void ticket_unlock(ticket *lock, node *me) {
    atomic_store_explicit(&lock->serving, me->ticket + 1, memory_order_release);
}

static void await_gate(_Atomic uint32_t *gate) {
    for (unsigned spent = 0; atomic_load_explicit(gate, memory_order_acquire) != 1;) wait_a_little(&spent, 4);
}

// Anderson 1990: array-based queueing lock.
enum { PLACES = 64 };
typedef struct { ALONE _Atomic uint32_t next; struct { ALONE _Atomic uint32_t gate; } places[PLACES]; } array;
static void array_init(array *lock) { atomic_store(&lock->places[0].gate, 1); }
static inline void array_lock(array *lock, node *me) {
    me->ticket = atomic_fetch_add_explicit(&lock->next, 1, memory_order_acq_rel);
    await_gate(&lock->places[me->ticket % PLACES].gate);
}
static inline void array_unlock(array *lock, node *me) {
    atomic_store_explicit(&lock->places[me->ticket % PLACES].gate, 0, memory_order_relaxed);
    atomic_store_explicit(&lock->places[(me->ticket + 1) % PLACES].gate, 1, memory_order_release);
}

// Mellor-Crummey & Scott 1991, algorithm 5.
typedef struct { ALONE _Atomic(node *) tail; } mcs;
static node *await_successor(node *me) {
    node *next;
    for (unsigned spent = 0; !(next = atomic_load_explicit(&me->next, memory_order_acquire));) wait_a_little(&spent, 1);
    return next;
}
static inline bool enqueue(_Atomic(node *) *tail, node *me) {
    atomic_store_explicit(&me->next, NULL, memory_order_relaxed);
    atomic_store_explicit(&me->gate, 0, memory_order_relaxed);
    node *last = atomic_exchange_explicit(tail, me, memory_order_acq_rel);
    if (last) atomic_store_explicit(&last->next, me, memory_order_release);
    return last != NULL;
}
static inline bool leave(_Atomic(node *) *tail, node *me, node *successor) {
    return atomic_compare_exchange_strong_explicit(tail, &me, successor, memory_order_release, memory_order_relaxed);
}
static inline void mcs_lock(mcs *lock, node *me) {
    if (enqueue(&lock->tail, me)) await_gate(&me->gate);
}
static inline void mcs_unlock(mcs *lock, node *me) {
    node *next = atomic_load_explicit(&me->next, memory_order_acquire);
    if (!next) {
        if (leave(&lock->tail, me, NULL)) return;
        next = await_successor(me);
    }
    atomic_store_explicit(&next->gate, 1, memory_order_release);
}

// Craig 1993; Magnusson, Landin & Hagersten 1994.
typedef struct { ALONE _Atomic(node *) tail; node first; } clh;
static void clh_init(clh *lock) {
    atomic_store(&lock->first.gate, 1);
    atomic_store(&lock->tail, &lock->first);
}
static inline void clh_lock(clh *lock, node *me) {
    if (!me->own) me->own = me;
    atomic_store_explicit(&me->own->gate, 0, memory_order_relaxed);
    me->before = atomic_exchange_explicit(&lock->tail, me->own, memory_order_acq_rel);
    await_gate(&me->before->gate);
}
static inline void clh_unlock(clh *lock, node *me) {
    (void)lock;
    node *own = me->own;
    me->own = me->before;
    atomic_store_explicit(&own->gate, 1, memory_order_release);
}

// Drepper 2011, Mutex3.
typedef struct { ALONE _Atomic uint32_t state; } futex;
static void futex_contend(futex *lock) {
    while (atomic_exchange_explicit(&lock->state, 2, memory_order_acquire) != 0) futex_wait(&lock->state, 2);
}
static inline void futex_lock(futex *lock, node *me) {
    (void)me;
    uint32_t free = 0;
    if (!atomic_compare_exchange_strong_explicit(&lock->state, &free, 1, memory_order_acquire, memory_order_relaxed))
        futex_contend(lock);
}
static inline void futex_unlock(futex *lock, node *me) {
    (void)me;
    if (atomic_exchange_explicit(&lock->state, 0, memory_order_release) == 2) futex_wake(&lock->state);
}

// Karlin, Li, Manasse & Owicki 1991: spin, then sleep. 1 held, 2 a woken thread is on its way, 4 for each sleeper.
typedef struct { ALONE _Atomic uint32_t state; ALONE _Atomic uint32_t calls; } parking;
static bool parking_change(parking *lock, bool is_taking, uint32_t arrived) {
    uint32_t old = atomic_load_explicit(&lock->state, memory_order_relaxed);
    while (!(old & 1) == is_taking) {
        uint32_t new = (old & ~arrived) + (is_taking ? 1 : 4);
        if (atomic_compare_exchange_strong_explicit(
                &lock->state, &old, new, memory_order_acquire, memory_order_relaxed)) return true;
    }
    return false;
}
static void parking_contend(parking *lock) {
    for (uint32_t arrived = 0;;) {
        unsigned spent = 0;
        do {
            if (!(atomic_load_explicit(&lock->state, memory_order_relaxed) & 1) && parking_change(lock, true, arrived))
                return;
        } while (spin(&spent, 4));
        if (!parking_change(lock, false, arrived)) continue;
        for (uint32_t calls;;) {
            calls = atomic_load_explicit(&lock->calls, memory_order_relaxed);
            if (calls == 0) futex_wait(&lock->calls, 0);
            else if (atomic_compare_exchange_strong(&lock->calls, &calls, calls - 1)) break;
        }
        arrived = 2;
    }
}
static void parking_wake(parking *lock) {
    uint32_t old = atomic_load_explicit(&lock->state, memory_order_relaxed);
    for (int left = GRACE; left > 0 && !(old & 1); left--) {
        pause_once();
        old = atomic_load_explicit(&lock->state, memory_order_relaxed);
    }
    while (old >= 4 && !(old & 3))
        if (atomic_compare_exchange_strong(&lock->state, &old, old + 2 - 4)) {
            atomic_fetch_add(&lock->calls, 1);
            futex_wake(&lock->calls);
            return;
        }
}
static inline void parking_lock(parking *lock, node *me) {
    (void)me;
    if (atomic_fetch_or_explicit(&lock->state, 1, memory_order_acquire) & 1) parking_contend(lock);
}
static inline void parking_unlock(parking *lock, node *me) {
    (void)me;
    uint32_t state = atomic_fetch_sub_explicit(&lock->state, 1, memory_order_release) - 1;
    if (state >= 4 && !(state & 2)) parking_wake(lock);
}

// Dice 2017, MCSCR; as in the Swift version, a passive thread that is called back queues again.
typedef struct { ALONE _Atomic(node *) tail; ALONE node *newest; node *eldest, *called; uint64_t random; } malthusian;
static uint32_t await_signal(node *me) {
    for (unsigned spent = 0;;) {
        uint32_t gate = atomic_load_explicit(&me->gate, memory_order_acquire);
        if (gate == 1 || gate == 2) return gate;
        if (spin(&spent, 4)) continue;
        uint32_t closed = 0;
        atomic_compare_exchange_strong(&me->gate, &closed, 3);
        futex_wait(&me->gate, 3);
    }
}
static void signal_gate(node *to, uint32_t signal) {
    if (atomic_exchange_explicit(&to->gate, signal, memory_order_release) == 3) futex_wake(&to->gate);
}
static void malthusian_wait(malthusian *lock, node *me) {
    while (await_signal(me) == 2 && enqueue(&lock->tail, me)) {}
    if (lock->called == me) lock->called = NULL;
}
static inline void malthusian_lock(malthusian *lock, node *me) {
    if (enqueue(&lock->tail, me)) malthusian_wait(lock, me);
}
static bool malthusian_leave(malthusian *lock, node *me) {
    for (node *last = me, *next;; last = next) {
        next = atomic_load_explicit(&last->next, memory_order_acquire);
        if (!next) {
            bool may_call = lock->newest && !lock->called;
            if (leave(&lock->tail, last, NULL)) return may_call;
            next = await_successor(last);
        }
        bool is_surplus = last == me && atomic_load_explicit(&next->next, memory_order_relaxed);
        if (!is_surplus && atomic_load_explicit(&next->gate, memory_order_relaxed) != 3) {
            signal_gate(next, 1);
            return false;
        }
        if (lock->called == next) lock->called = NULL;
        next->newer = NULL;
        next->older = lock->newest;
        if (lock->newest) lock->newest->newer = next;
        lock->newest = next;
        if (!lock->eldest) lock->eldest = next;
    }
}
static void malthusian_hand_on(malthusian *lock, node *me) {
    if (lock->eldest && random_below(&lock->random, 1000) == 0) {
        node *eldest = lock->eldest;
        lock->eldest = eldest->newer;
        if (lock->eldest) lock->eldest->older = NULL;
        else lock->newest = NULL;
        atomic_store_explicit(&eldest->next, NULL, memory_order_relaxed);
        if (atomic_load_explicit(&me->next, memory_order_relaxed) || !leave(&lock->tail, me, eldest))
            atomic_store_explicit(&eldest->next, await_successor(me), memory_order_relaxed);
        signal_gate(eldest, 1);
        return;
    }
    for (bool is_unattended = malthusian_leave(lock, me); is_unattended;) {
        for (int left = GRACE; left > 0; left--) {
            if (atomic_load_explicit(&lock->tail, memory_order_relaxed)) return;
            pause_once();
        }
        node *none = NULL;
        atomic_store_explicit(&me->next, NULL, memory_order_relaxed);
        if (!atomic_compare_exchange_strong(&lock->tail, &none, me)) return;
        node *called = lock->called ? NULL : lock->newest;
        if (called) {
            lock->newest = called->older;
            if (lock->newest) lock->newest->newer = NULL;
            else lock->eldest = NULL;
            lock->called = called;
        }
        is_unattended = malthusian_leave(lock, me);
        if (called) signal_gate(called, 2);
    }
}
static inline void malthusian_unlock(malthusian *lock, node *me) {
    if (lock->newest || atomic_load_explicit(&me->next, memory_order_relaxed) || !leave(&lock->tail, me, NULL))
        malthusian_hand_on(lock, me);
}

// Brandenburg & Anderson 2010, PF-T: the writers' side.
typedef struct { ALONE _Atomic uint32_t rin; ALONE _Atomic uint32_t rout; ALONE _Atomic uint32_t win; ALONE _Atomic uint32_t wout; } phase_fair;
static inline void phase_fair_lock(phase_fair *lock, node *me) {
    unsigned spent = 0;
    me->ticket = atomic_fetch_add_explicit(&lock->win, 1, memory_order_relaxed);
    while (atomic_load_explicit(&lock->wout, memory_order_acquire) != me->ticket) wait_a_little(&spent, 4);
    uint32_t before = atomic_fetch_add_explicit(&lock->rin, 2 | (me->ticket & 1), memory_order_relaxed);
    while (atomic_load_explicit(&lock->rout, memory_order_acquire) != before) wait_a_little(&spent, 4);
}
static inline void phase_fair_unlock(phase_fair *lock, node *me) {
    atomic_fetch_and_explicit(&lock->rin, ~3u, memory_order_release);
    atomic_store_explicit(&lock->wout, me->ticket + 1, memory_order_release);
}

// Lameter 2005, Boehm 2012: the writers' side.
typedef struct { ALONE atomic_bool writing; ALONE _Atomic uint64_t sequence; } seqlock;
static inline void seqlock_lock(seqlock *lock, node *me) {
    (void)me;
    for (unsigned spent = 0; atomic_exchange_explicit(&lock->writing, true, memory_order_acquire);)
        do wait_a_little(&spent, 4);
        while (atomic_load_explicit(&lock->writing, memory_order_relaxed));
    uint64_t before = atomic_load_explicit(&lock->sequence, memory_order_relaxed);
    atomic_store_explicit(&lock->sequence, before + 1, memory_order_relaxed);
    atomic_thread_fence(memory_order_release);
}
static inline void seqlock_unlock(seqlock *lock, node *me) {
    (void)me;
    uint64_t odd = atomic_load_explicit(&lock->sequence, memory_order_relaxed);
    atomic_store_explicit(&lock->sequence, odd + 1, memory_order_release);
    atomic_store_explicit(&lock->writing, false, memory_order_release);
}

// Leis et al. 2016: the writers' side.
typedef struct { ALONE _Atomic uint64_t version; } optimistic;
static inline void optimistic_lock(optimistic *lock, node *me) {
    (void)me;
    for (unsigned spent = 0;; wait_a_little(&spent, 4)) {
        uint64_t found = atomic_load_explicit(&lock->version, memory_order_relaxed);
        if (!(found & 1) && atomic_compare_exchange_strong_explicit(
                                &lock->version, &found, found + 1, memory_order_acquire, memory_order_relaxed)) break;
    }
    atomic_thread_fence(memory_order_release);
}
static inline void optimistic_unlock(optimistic *lock, node *me) {
    (void)me;
    uint64_t locked = atomic_load_explicit(&lock->version, memory_order_relaxed);
    atomic_store_explicit(&lock->version, locked + 1, memory_order_release);
}

// The shared state of one run. The counter is plain: only the lock keeps it right.
typedef struct {
    ALONE void *lock;
    uint64_t section, think;
    pthread_barrier_t start;
    ALONE atomic_bool is_over;
    ALONE uint64_t counter;
} race;

typedef struct { ALONE race *race; uint64_t count, checksum; node node; } runner;

static __attribute__((noinline)) uint64_t work(uint64_t value, uint64_t rounds) {
    while (rounds-- > 0) value = value * 6364136223846793005u + 1442695040888963407u;
    return value;
}

#define PACE(NAME)                                                                             \
    static void *NAME##_run(void *argument) {                                                  \
        runner *me = argument;                                                                 \
        race *race = me->race;                                                                 \
        NAME *lock = race->lock;                                                               \
        uint64_t count = 0, value = me->node.random, section = race->section, think = race->think; \
        pthread_barrier_wait(&race->start);                                                    \
        while (!atomic_load_explicit(&race->is_over, memory_order_relaxed)) {                  \
            NAME##_lock(lock, &me->node);                                                      \
            race->counter += 1;                                                                \
            if (section > 0) value = work(value, section);                                     \
            NAME##_unlock(lock, &me->node);                                                    \
            count += 1;                                                                        \
            if (think > 0) value = work(value, think);                                         \
        }                                                                                      \
        me->count = count;                                                                     \
        me->checksum = value;                                                                  \
        return NULL;                                                                           \
    }
PACE(tas) PACE(ttas) PACE(ticket) PACE(array) PACE(mcs) PACE(clh) PACE(futex) PACE(parking) PACE(malthusian)
PACE(phase_fair) PACE(seqlock) PACE(optimistic)

static const struct { const char *name; size_t size; void *(*run)(void *); } locks[] = {
    {"tas", sizeof(tas), tas_run}, {"ttas", sizeof(ttas), ttas_run}, {"ticket", sizeof(ticket), ticket_run},
    {"array", sizeof(array), array_run}, {"mcs", sizeof(mcs), mcs_run}, {"clh", sizeof(clh), clh_run},
    {"futex", sizeof(futex), futex_run}, {"spin-then-park", sizeof(parking), parking_run},
    {"malthusian", sizeof(malthusian), malthusian_run}, {"phase-fair", sizeof(phase_fair), phase_fair_run},
    {"seqlock", sizeof(seqlock), seqlock_run}, {"optimistic", sizeof(optimistic), optimistic_run},
};

static double seconds(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + 1e-9 * (double)now.tv_nsec;
}

static void *zeros(size_t size) {
    void *memory = NULL;
    if (posix_memalign(&memory, 128, (size + 127) / 128 * 128)) abort();
    return memset(memory, 0, (size + 127) / 128 * 128);
}

double paper_locks_pace(const char *name, int threads, uint64_t nanoseconds, uint64_t section, uint64_t think) {
    size_t kind = 0;
    while (kind < sizeof locks / sizeof *locks && strcmp(locks[kind].name, name)) kind++;
    if (kind == sizeof locks / sizeof *locks || threads < 1 || threads > PLACES) return -1;
    race *race = zeros(sizeof *race);
    race->lock = zeros(locks[kind].size);
    race->section = section;
    race->think = think;
    if (!strcmp(name, "array")) array_init(race->lock);
    if (!strcmp(name, "clh")) clh_init(race->lock);
    pthread_barrier_init(&race->start, NULL, (unsigned)threads + 1);
    runner *runners = zeros(sizeof(runner) * (size_t)threads);
    pthread_t handles[PLACES];
    for (int index = 0; index < threads; index++) {
        runners[index].race = race;
        runners[index].node.random = (uint64_t)index + 1;
        if (pthread_create(&handles[index], NULL, locks[kind].run, &runners[index])) abort();
    }
    pthread_barrier_wait(&race->start);
    double began = seconds();
    struct timespec time = {(time_t)(nanoseconds / 1000000000), (long)(nanoseconds % 1000000000)};
    nanosleep(&time, NULL);
    atomic_store(&race->is_over, true);
    double took = seconds() - began;
    uint64_t count = 0;
    for (int index = 0; index < threads; index++) {
        pthread_join(handles[index], NULL);
        count += runners[index].count;
    }
    bool is_right = count == race->counter;
    free(runners);
    free(race->lock);
    free(race);
    return is_right ? (double)count / took : 0;
}
