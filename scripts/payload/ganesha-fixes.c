/*
 * Preloaded into NFS-Ganesha, mainly so that every change is on disk before its reply is sent.
 *
 * NFS requires that of all operations but WRITE, so a client's fsync of a directory sends nothing.
 * Ganesha 6.5 syncs only file contents. A power cut would therefore undo renames, remove open files, and lose the
 * recovery records that let clients keep their locks.
 *
 * The VFS back end runs a request and sends its reply on one thread.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* A request that changes more inodes syncs the whole file system. */
#define MAX_CHANGED 8

static __thread struct { int fd; ino_t inode; } changed[MAX_CHANGED];
static __thread int changed_count;
static __thread bool needs_syncfs;
/* Recovery records also change on threads that send no reply. */
static bool has_changed_records;
static int export_fd;

#define NEXT(name) ({ static __typeof__(&name) next; next ?: (next = dlsym(RTLD_NEXT, #name)); })

__attribute__((constructor)) static void open_export(void) { export_fd = open("/export", O_RDONLY | O_DIRECTORY); }

/* With RTLD_DEEPBIND, the VFS back end would bypass this library. */
void *dlopen(const char *file, int flags) { return NEXT(dlopen)(file, flags & ~RTLD_DEEPBIND); }

/* The kernel reports a lost write only once. After a restart of the server, clients send their uncommitted writes again. */
static int require_synced(int result) {
  if (result == 0) return 0;
  perror("the file server stops, because it cannot write to its volume");
  _exit(1);
}

int fsync(int fd) { return require_synced(NEXT(fsync)(fd)); }

static void remember(int fd) {
  struct stat status;
  if (fstat(fd, &status) == 0) {
    for (int i = 0; i < changed_count; i++)
      if (changed[i].inode == status.st_ino) return;
    int copy = changed_count < MAX_CHANGED ? dup(fd) : -1;
    if (copy >= 0) {
      changed[changed_count].fd = copy;
      changed[changed_count++].inode = status.st_ino;
      return;
    }
  }
  needs_syncfs = true;
}

static void sync_and_close(int fd) {
  /* Ganesha opens directories with O_PATH, which fsync rejects. */
  int opened = fcntl(fd, F_GETFL) & O_PATH ? openat(fd, ".", O_RDONLY) : fd;
  if (opened < 0) needs_syncfs = true;
  else fsync(opened);
  if (opened >= 0 && opened != fd) close(opened);
  close(fd);
}

int svc_sendreply(void *request) {
  while (changed_count > 0) sync_and_close(changed[--changed_count].fd);
  if (__atomic_exchange_n(&has_changed_records, false, __ATOMIC_SEQ_CST) || needs_syncfs)
    require_synced(syncfs(export_fd));
  needs_syncfs = false;
  return NEXT(svc_sendreply)(request);
}

#define AFTER(name, parameters, arguments, action) \
  int name parameters {                            \
    int result = NEXT(name) arguments;             \
    if (result >= 0) { action; }                   \
    return result;                                 \
  }

typedef const char *path;

AFTER(mkdirat, (int dir, path name, mode_t mode), (dir, name, mode), remember(dir))
AFTER(mknodat, (int dir, path name, mode_t mode, dev_t device), (dir, name, mode, device), remember(dir))
AFTER(symlinkat, (path target, int dir, path name), (target, dir, name), remember(dir))
AFTER(linkat, (int from, path old, int dir, path name, int flags), (from, old, dir, name, flags), remember(dir))
AFTER(renameat, (int from, path old, int dir, path name), (from, old, dir, name), remember(from); remember(dir))
AFTER(unlinkat, (int dir, path name, int flags), (dir, name, flags), remember(dir))
AFTER(fchmod, (int fd, mode_t mode), (fd, mode), remember(fd))
AFTER(fchown, (int fd, uid_t user, gid_t group), (fd, user, group), remember(fd))
AFTER(futimens, (int fd, const struct timespec times[2]), (fd, times), remember(fd))
AFTER(ftruncate64, (int fd, off64_t size), (fd, size), remember(fd))
AFTER(fallocate64, (int fd, int mode, off64_t offset, off64_t size), (fd, mode, offset, size), remember(fd))
AFTER(open_by_handle_at, (int mount, struct file_handle *handle, int flags), (mount, handle, flags),
      if (flags & O_TRUNC) remember(result))
/* The name of openat without a mode, in programs built with _FORTIFY_SOURCE. */
AFTER(__openat64_2, (int dir, path name, int flags), (dir, name, flags), if (flags & O_TRUNC) remember(result))

/* Ganesha uses these for symbolic links, sockets and devices, which cannot be opened for fsync. */
AFTER(fchmodat, (int dir, path name, mode_t mode, int flags), (dir, name, mode, flags), needs_syncfs = true)
AFTER(fchownat, (int dir, path name, uid_t user, gid_t group, int flags), (dir, name, user, group, flags),
      needs_syncfs = true)
AFTER(utimensat, (int dir, path name, const struct timespec times[2], int flags), (dir, name, times, flags),
      needs_syncfs = true)

/*
 * A recovery record is an empty directory, for which a full volume has no block or inode. A client without a record
 * would lose its locks in the next failover, so spare directories are created in advance. A client needs up to two.
 */
#define SPARE_COUNT 32
#define SPARE_PATH "/state/spare-%d"

static void create_spares(void) {
  char spare[32];
  for (int i = 0; i < SPARE_COUNT; i++) {
    snprintf(spare, sizeof spare, SPARE_PATH, i);
    if (NEXT(mkdir)(spare, 0700) < 0 && errno != EEXIST) return;
  }
}

static int take_spare(path name) {
  char spare[32];
  for (int i = 0; i < SPARE_COUNT; i++) {
    snprintf(spare, sizeof spare, SPARE_PATH, i);
    if (renameat2(AT_FDCWD, spare, AT_FDCWD, name, RENAME_NOREPLACE) == 0) return 0;
    if (errno != ENOENT) return -1;
  }
  errno = ENOSPC;
  return -1;
}

/* Ganesha uses these two only for recovery records. */
int mkdir(path name, mode_t mode) {
  int result = NEXT(mkdir)(name, mode);
  if (result == 0) create_spares();
  else if (errno == ENOSPC) result = take_spare(name);
  if (result == 0) needs_syncfs = true;
  return result;
}

AFTER(rmdir, (path name), (name), create_spares(); needs_syncfs = true;
      __atomic_store_n(&has_changed_records, true, __ATOMIC_SEQ_CST))

int openat64(int dir, path name, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int fd = NEXT(openat64)(dir, name, flags, flags & O_CREAT ? va_arg(rest, mode_t) : 0);
  va_end(rest);
  /* On ext4 and btrfs, the fsync of a new file also stores its name. */
  if (fd >= 0 && flags & (O_CREAT | O_TRUNC)) remember(fd);
  return fd;
}

/*
 * On a host with IPv6 sockets but no IPv6 address, AI_ADDRCONFIG makes Ganesha 6.5 copy its IPv4 Bind_Addr into an IPv6
 * address, and so listen on all addresses.
 */
int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **result) {
  struct addrinfo own = hints ? *hints : (struct addrinfo){0};
  if (access("/proc/net/if_inet6", F_OK) == 0) own.ai_flags &= ~AI_ADDRCONFIG;
  return NEXT(getaddrinfo)(host, service, &own, result);
}
