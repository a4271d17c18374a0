import { containerdHeaders, isNotFound, type RuntimeConnection, runtimeMessage, sigkill } from './connection.ts'

const leftTask = /cannot delete running task ([0-9a-f]+)/
const timeoutMs = 10_000

/**
 * Removes a container or sandbox through the CRI; a missing one counts as removed. If an agent is killed after
 * containerd 1.7.24 has created a task but before it has read the task's PID, the task is orphaned: the CRI reports the
 * container as exited, and every removal fails with "cannot delete running task". Such a task is first killed through
 * containerd's own API.
 */
export async function removeWithTask(connection: RuntimeConnection, remove: () => Promise<unknown>): Promise<void> {
  for (const ended = new Set<string>(); ;) {
    try {
      await remove()
      return
    } catch (error) {
      if (isNotFound(error)) return
      const containerId = leftTask.exec(runtimeMessage(error))?.[1]
      if (containerId === undefined || ended.has(containerId)) throw error
      ended.add(containerId)
      await endTask(connection, containerId)
    }
  }
}

export async function endTask({ tasks }: RuntimeConnection, containerId: string): Promise<void> {
  const options = { headers: containerdHeaders, timeoutMs }
  // Both calls fail if the task or its shim has already exited; only the deletion that follows matters.
  await tasks.kill({ containerId, signal: sigkill, all: true }, options).catch(() => {})
  await tasks.wait({ containerId }, options).catch(() => {})
  await tasks.delete({ containerId }, options)
}
