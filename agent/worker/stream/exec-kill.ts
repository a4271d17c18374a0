/** Ends an exec command whose session is over, so that containerd can delete it. */
import { closeSync, constants, openSync, readdirSync, readFileSync, readSync } from 'node:fs'
import { join } from 'node:path'
import { containerdHeaders, type RuntimeConnection, sigkill } from '../runtime/connection.ts'
import { Status } from '../runtime/generated/github.com/containerd/containerd/api/types/task/task_pb.ts'

/** Upstream's runtimeRequestTimeout. */
export const execCallOptions = { headers: containerdHeaders, timeoutMs: 120_000 }
/** It also limits the output of a child that has left the process group. */
const discardMs = 10
const discarded = Buffer.alloc(64 << 10)

/** Resolves when the command has exited, or at once if it never started. */
export async function killCommand(
  { tasks }: RuntimeConnection,
  ids: { containerId: string; execId: string },
): Promise<void> {
  const { process: command } = await tasks.get(ids, execCallOptions)
  if (!command?.pid || command.status === Status.STOPPED) return
  killGroup(command.pid, ids.containerId)
  // It fails if the command has exited. If the command still runs, the wait fails too.
  await tasks.kill({ ...ids, signal: sigkill }, execCallOptions).catch(() => {})
  await tasks.wait(ids, execCallOptions)
}

/** runc makes the command the leader of a process group, but containerd signals only the command itself. */
function killGroup(pid: number, containerId: string): void {
  try {
    // An external containerd may count in another PID namespace, and another runtime may report a process of its own.
    if (readFileSync(`/proc/${pid}/cgroup`, 'utf8').includes(containerId)) process.kill(-pid, 'SIGKILL')
  } catch {
    // The command has exited, or leads no group.
  }
}

/**
 * Keeps the FIFOs in the folder empty. The shim holds a reader of each, so its write to a full FIFO never fails. It
 * would delay the deletion by 10 s, and keep its descriptors and buffers for as long as the pod runs.
 */
export function discardOutput(folder: string): Disposable {
  const fifos = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFIFO())
  const opened = fifos.map(({ name }) => openSync(join(folder, name), constants.O_RDWR | constants.O_NONBLOCK))
  const discard = () => {
    for (const fd of opened) {
      try {
        readSync(fd, discarded)
      } catch {
        // EAGAIN: it is empty.
      }
    }
  }
  const timer = setInterval(discard, discardMs)
  return {
    [Symbol.dispose]() {
      clearInterval(timer)
      discard()
      for (const fd of opened) closeSync(fd)
    },
  }
}
