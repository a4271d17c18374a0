import { readFileSync } from 'node:fs'
import { msUntilNextTick } from '../../../mesh/clock/interval-boundary.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { containerdHeaders, type RuntimeConnection, runtimeMessage } from './connection.ts'
import { Status } from './generated/github.com/containerd/containerd/api/types/task/task_pb.ts'
import { endTask } from './orphaned-task.ts'
import { runtimeProcesses } from './runtime-processes.ts'

const firstCheckMs = 2000
const secondCheckMs = 8000
/** A check reads every process of the machine and every container's specification, and rarely finds anything. */
const intervalMs = 5 * 60_000
/** A shim that was just started has no container yet, so it is checked again after this long. */
const confirmationMs = 60_000
const call = { headers: containerdHeaders, timeoutMs: 15_000 }

/**
 * containerd (1.7.24 and 2.3.8) loses track of a shim if the call that creates a sandbox or container is cancelled at the wrong
 * moment, e.g. when the agent is killed. This class kills shims that were seen twice without a matching container.
 */
export class OrphanedShims {
  readonly #connection: RuntimeConnection
  readonly #log: Logger
  #suspects = new Set<number>()
  #timer: ReturnType<typeof setTimeout> | undefined
  #running: Promise<void> | undefined
  #stopped = false

  constructor(connection: RuntimeConnection, log: Logger) {
    this.#connection = connection
    this.#log = log
  }

  start(): void {
    const waits = [firstCheckMs, secondCheckMs]
    const next = () => {
      if (this.#stopped) return
      this.#timer = setTimeout(
        () => {
          this.#running = this.#check().finally(next)
        },
        waits.shift() ?? (this.#suspects.size > 0 ? confirmationMs : msUntilNextTick(intervalMs)),
      )
    }
    next()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    clearTimeout(this.#timer)
    await this.#running
  }

  async #check(): Promise<void> {
    try {
      const shims = shimsOf(this.#connection.socketPath)
      const { containers } = await this.#connection.containers.list({}, call)
      const known = new Set(containers.map(({ id }) => id))
      // Containers of a pod share the shim of its sandbox.
      const strays = [...shims].filter(([, id]) => !known.has(id)).map(([pid]) => pid)
      for (const pid of strays) if (this.#suspects.has(pid)) this.#end(pid)
      // An administrator's own containers are unknown to the CRI too, and must stay.
      const sandboxes = new Set(
        containers.filter(({ labels }) => labels['io.cri-containerd.kind'] === 'sandbox').map(({ id }) => id),
      )
      const forgotten = await this.#forgottenSandboxes([...shims].filter(([, id]) => sandboxes.has(id)))
      const confirmed = forgotten.filter(([pid]) => this.#suspects.has(pid))
      this.#suspects = new Set([...strays, ...forgotten.map(([pid]) => pid)])
      for (const [, id] of confirmed) {
        this.#log.warn('removing a sandbox that the runtime has forgotten', { id })
        await endTask(this.#connection, id)
        await this.#connection.containers.delete({ id }, call)
      }
    } catch (error) {
      this.#log.debug('failed to look for orphaned shims', { error: runtimeMessage(error) })
    }
  }

  /** containerd 2.3.8 drops a sandbox from the CRI, but keeps its container, if a call is cancelled just after the task is created. */
  async #forgottenSandboxes(shims: [number, string][]): Promise<[number, string][]> {
    const { runtime, tasks } = this.#connection
    const listed = new Set((await runtime.listPodSandbox({}, call)).items.map(({ id }) => id))
    const found: [number, string][] = []
    for (const [pid, id] of shims) {
      // A shim without a task is still starting.
      const task = listed.has(id) ? undefined : await tasks.get({ containerId: id }, call).catch(() => undefined)
      const status = task?.process?.status
      if (status === Status.CREATED || status === Status.STOPPED) found.push([pid, id])
    }
    return found
  }

  #end(pid: number): void {
    this.#log.warn('terminating an orphaned shim', { pid })
    for (const process_ of [...childrenOf(pid), pid]) {
      try {
        process.kill(process_, 'SIGKILL')
      } catch {
        // It has already exited.
      }
    }
  }
}

/** Maps each shim's PID to the sandbox or container ID that it was started for. */
export function shimsOf(socketPath: string): Map<number, string> {
  const shims = [...runtimeProcesses('containerd-shim-runc-v2')]
  return new Map(
    shims
      .filter(([, words]) => words[words.indexOf('-address') + 1] === socketPath)
      .map(([pid, words]) => [pid, words[words.indexOf('-id') + 1] ?? '']),
  )
}

function childrenOf(pid: number): number[] {
  return read(`/proc/${pid}/task/${pid}/children`).trim().split(' ').filter(Boolean).map(Number)
}

function read(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return ''
  }
}
