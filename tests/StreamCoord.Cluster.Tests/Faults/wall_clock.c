/*
 * Loaded into a silo with LD_PRELOAD. Offsets the wall clock by the nanoseconds in the file WALL_CLOCK, which may change at any time.
 * Monotonic clocks are unaffected. The file's second number delays every file write. Flushes cannot be delayed, because the silo looks
 * up fdatasync in libc itself.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static const int64_t second = 1000000000;
static const volatile int64_t *difference;
static const volatile int64_t *write_delay;
static int (*machine_clock)(clockid_t, struct timespec *);

__attribute__((constructor)) static void begin(void)
{
    machine_clock = (int (*)(clockid_t, struct timespec *))dlsym(RTLD_NEXT, "clock_gettime");
    int file = open(getenv("WALL_CLOCK"), O_RDONLY);
    void *mapped = mmap(NULL, 2 * sizeof(int64_t), PROT_READ, MAP_SHARED, file, 0);
    if (mapped == MAP_FAILED)
    {
        abort();
    }
    difference = mapped;
    write_delay = difference + 1;
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
    if (machine_clock == NULL)
    {
        begin();
    }
    int failed = machine_clock(clock, now);
    if (failed == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
    {
        int64_t ns = now->tv_sec * second + now->tv_nsec + *difference;
        now->tv_sec = ns / second;
        now->tv_nsec = ns % second;
    }
    return failed;
}

int gettimeofday(struct timeval *restrict now, void *restrict zone)
{
    (void)zone;
    struct timespec precise;
    int failed = clock_gettime(CLOCK_REALTIME, &precise);
    now->tv_sec = precise.tv_sec;
    now->tv_usec = precise.tv_nsec / 1000;
    return failed;
}

time_t time(time_t *now)
{
    struct timespec precise;
    clock_gettime(CLOCK_REALTIME, &precise);
    if (now != NULL)
    {
        *now = precise.tv_sec;
    }
    return precise.tv_sec;
}

static void delay_write(void)
{
    const int64_t step = second / 100;
    for (int64_t waited = 0; waited < *write_delay; waited += step)
    {
        usleep(step / 1000);
    }
}

ssize_t pwrite64(int file, const void *bytes, size_t size, off64_t position)
{
    delay_write();
    return pwrite(file, bytes, size, position);
}

ssize_t pwritev64(int file, const struct iovec *buffers, int count, off64_t position)
{
    delay_write();
    return pwritev(file, buffers, count, position);
}
