// A library for LD_PRELOAD that injects faults into one store's folder, STORE.
//
//   FAIL_OPEN=n ERRNO=e  LevelDB's n-th attempt to open a write-ahead log for reading fails
//   FAIL_READ=n ERRNO=e  its n-th read of a block of a write-ahead log fails
//   FAIL_ACCESS=1        its check for the file CURRENT fails
//   NO_LINKS=1           the file system has no hard links
//   FAIL_SYMLINK=e       creating a symbolic link fails with that error
//   FAIL_DRAFT=e         opening the temporary file DRAFT creates it, but then fails with that error
//   FREE_BLOCKS=n        the file system has this many free blocks
//   KILL_AT=n            the process is killed before its n-th link, rename or unlink
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statfs.h>
#include <unistd.h>

#undef fread_unlocked
#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static FILE *write_ahead_log;
static int opens, reads, changes;

static int setting(const char *name) {
  const char *text = getenv(name);
  return text == NULL ? 0 : atoi(text);
}

static int in_store(const char *path, const char *suffix) {
  const char *store = getenv("STORE");
  return strncmp(path, store, strlen(store)) == 0 && strcmp(path + strlen(path) - strlen(suffix), suffix) == 0;
}

static void before_change(const char *path) {
  if (in_store(path, "") && __sync_add_and_fetch(&changes, 1) == setting("KILL_AT")) raise(SIGKILL);
}

FILE *fopen64(const char *path, const char *mode) {
  int is_log = mode[0] == 'r' && in_store(path, ".log");
  if (is_log && ++opens == setting("FAIL_OPEN")) {
    errno = setting("ERRNO");
    return NULL;
  }
  FILE *file = REAL(fopen64)(path, mode);
  if (is_log) write_ahead_log = file;
  else if (file == write_ahead_log) write_ahead_log = NULL;
  return file;
}

size_t fread_unlocked(void *buffer, size_t size, size_t count, FILE *file) {
  if (file == write_ahead_log && ++reads == setting("FAIL_READ")) {
    errno = setting("ERRNO");
    return 0;
  }
  return REAL(fread_unlocked)(buffer, size, count, file);
}

int access(const char *path, int mode) {
  if (setting("FAIL_ACCESS") && in_store(path, "/CURRENT")) {
    errno = EIO;
    return -1;
  }
  return REAL(access)(path, mode);
}

int link(const char *from, const char *to) {
  if (setting("NO_LINKS")) {
    errno = EPERM;
    return -1;
  }
  before_change(to);
  return REAL(link)(from, to);
}

int rename(const char *from, const char *to) {
  before_change(to);
  return REAL(rename)(from, to);
}

int unlink(const char *path) {
  before_change(path);
  return REAL(unlink)(path);
}

int symlink(const char *target, const char *path) {
  if (!setting("FAIL_SYMLINK")) return REAL(symlink)(target, path);
  errno = setting("FAIL_SYMLINK");
  return -1;
}

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int file = REAL(open64)(path, flags, flags & O_CREAT ? va_arg(rest, int) : 0);
  va_end(rest);
  if (!setting("FAIL_DRAFT") || !in_store(path, "/DRAFT")) return file;
  close(file);
  errno = setting("FAIL_DRAFT");
  return -1;
}

int statfs64(const char *path, struct statfs64 *found) {
  int result = REAL(statfs64)(path, found);
  if (setting("FREE_BLOCKS")) found->f_bavail = setting("FREE_BLOCKS");
  return result;
}
