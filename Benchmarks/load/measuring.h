// The measurements of dnsload: clocks, a latency histogram, and the CPU time of the server's processes and threads.
enum { threadsMax = 512 };

typedef struct { int pid, tid; char name[16]; uint64_t runtime; } Thread;

static uint32_t histogram[4096];
static uint64_t latencyMax;

static uint64_t now(clockid_t clock) {
    struct timespec time;
    if (clock_gettime(clock, &time)) return 0;
    return (uint64_t)time.tv_sec * 1000000000u + (uint64_t)time.tv_nsec;
}

// MARK: latency, log-linear: 64 buckets for each power of two nanoseconds

static void record(uint64_t value) {
    if (value > latencyMax) latencyMax = value;
    int index = (int)value;
    if (value >= 64) {
        int exponent = 63 - __builtin_clzll(value);
        index = (exponent - 5) * 64 + (int)((value >> (exponent - 6)) & 63);
    }
    histogram[index < 4096 ? index : 4095]++;
}

static double percentile(double part) {
    uint64_t total = 0, seen = 0;
    for (int i = 0; i < 4096; i++) total += histogram[i];
    for (int i = 0; i < 4096; i++) {
        seen += histogram[i];
        if ((double)seen > part * (double)total) {
            uint64_t value = i < 64 ? (uint64_t)i : (1ull << (i / 64 + 5)) | ((uint64_t)(i % 64) << (i / 64 - 1));
            return (double)value / 1000;
        }
    }
    return 0;
}

// MARK: the server's CPU time

// Nanoseconds on a CPU of all threads of the processes, ended threads included: the scheduler's count that also stands,
// for each living thread, in /proc/<pid>/task/*/schedstat.
static uint64_t serverTime(const char *pids) {
    uint64_t total = 0;
    for (const char *p = pids; p && *p; p += strcspn(p, ","), p += *p == ',') {
        clockid_t clock;
        if (!clock_getcpuclockid(atoi(p), &clock)) total += now(clock);
    }
    return total;
}

// The same for each living thread, to tell the parts of a server apart by the threads' names.
static int threadTimes(const char *pids, Thread *threads) {
    int found = 0;
    for (const char *p = pids; p && *p; p += strcspn(p, ","), p += *p == ',') {
        char path[300];
        int pid = atoi(p);
        snprintf(path, sizeof path, "/proc/%d/task", pid);
        DIR *directory = opendir(path);
        if (!directory) continue;
        for (struct dirent *entry; (entry = readdir(directory)) && found < threadsMax;) {
            Thread *thread = &threads[found];
            if (!isdigit((unsigned char)entry->d_name[0])) continue;
            *thread = (Thread){.pid = pid, .tid = atoi(entry->d_name)};
            snprintf(path, sizeof path, "/proc/%d/task/%d/schedstat", pid, thread->tid);
            FILE *file = fopen(path, "r");
            if (!file) continue;
            unsigned long long runtime = 0;
            if (fscanf(file, "%llu", &runtime) == 1) thread->runtime = runtime;
            fclose(file);
            snprintf(path, sizeof path, "/proc/%d/task/%d/comm", pid, thread->tid);
            if ((file = fopen(path, "r"))) {
                if (fscanf(file, "%15[^\n]", thread->name) != 1) thread->name[0] = 0;
                fclose(file);
            }
            found++;
        }
        closedir(directory);
    }
    return found;
}

static void printThreads(const Thread *before, int beforeCount, const Thread *after, int afterCount) {
    printf("\"threads\":[");
    for (int i = 0; i < afterCount; i++) {
        uint64_t runtime = after[i].runtime;
        for (int j = 0; j < beforeCount; j++)
            if (before[j].pid == after[i].pid && before[j].tid == after[i].tid) runtime -= before[j].runtime;
        printf("%s[\"", i ? "," : "");
        for (const char *c = after[i].name; *c; c++) putchar(*c == '"' || *c == '\\' || *c < ' ' ? '?' : *c);
        printf("\",%llu]", (unsigned long long)runtime);
    }
    printf("],");
}
