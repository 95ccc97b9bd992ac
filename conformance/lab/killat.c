// killat N COMMAND... kills COMMAND before its Nth system call that changes a file, counted over all its threads.
// It exits with 137 then, and otherwise with the exit code of COMMAND. Linux only.
#define _GNU_SOURCE
#include <signal.h>
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static int changes_a_file(const struct __ptrace_syscall_info *call) {
  switch (call->entry.nr) {
  case SYS_write: // Go wakes its own threads with writes of eight bytes
    return call->entry.args[0] > 2 && call->entry.args[2] != 8;
#ifdef SYS_renameat
  case SYS_renameat:
#endif
  case SYS_renameat2:
  case SYS_unlinkat:
  case SYS_mkdirat:
  case SYS_linkat:
  case SYS_fsync:
  case SYS_syncfs:
  case SYS_pwrite64:
  case SYS_ftruncate:
  case SYS_fchownat:
  case SYS_fchmodat:
    return 1;
  }
  return 0;
}

int main(int argc, char **argv) {
  if (argc < 3) {
    return 64;
  }
  int left = atoi(argv[1]);
  int status;
  pid_t child = fork();
  if (child == 0) {
    ptrace(PTRACE_TRACEME, 0, 0, 0);
    execvp(argv[2], argv + 2);
    _exit(70);
  }
  waitpid(child, &status, 0);
  ptrace(PTRACE_SETOPTIONS, child, 0, PTRACE_O_TRACECLONE | PTRACE_O_TRACESYSGOOD | PTRACE_O_EXITKILL);
  ptrace(PTRACE_SYSCALL, child, 0, 0);
  for (pid_t thread; (thread = waitpid(-1, &status, __WALL)) > 0;) {
    if (!WIFSTOPPED(status)) {
      if (thread == child) {
        return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
      }
      continue;
    }
    struct __ptrace_syscall_info call = {0};
    ptrace(PTRACE_GET_SYSCALL_INFO, thread, sizeof call, &call);
    if (call.op == PTRACE_SYSCALL_INFO_ENTRY && changes_a_file(&call) && --left == 0) {
      kill(child, SIGKILL);
    }
    long signal = WSTOPSIG(status);
    int from_tracing = (signal & 0x7f) == SIGTRAP || signal == SIGSTOP;
    ptrace(PTRACE_SYSCALL, thread, 0, from_tracing ? 0 : signal);
  }
  return 70;
}
