import { readdirSync } from 'node:fs'
import { normalize } from 'node:path'
import { msUntilNextTick } from '../../../mesh/clock/interval-boundary.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { readText } from '../host/kernel-files.ts'
import { containerdHeaders, type RuntimeConnection, runtimeMessage } from './connection.ts'
import { Status } from './generated/github.com/containerd/containerd/api/types/task/task_pb.ts'
import { endTask } from './orphaned-task.ts'
import { killIfUnstarted, runtimeProcesses } from './runtime-processes.ts'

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
  /** PIDs of processes, and IDs of sandboxes. */
  #suspects = new Set<number | string>()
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
          this.#running = this.check().finally(next)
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

  /** Removes what this check and the previous one both found. */
  async check(): Promise<void> {
    try {
      const shims = shimsOf(this.#connection.socketPath)
      const { containers } = await this.#connection.containers.list({}, call)
      const strays = strayProcesses(shims, new Set(containers.map(({ id }) => id)))
      for (const [pid, kill] of strays) if (this.#suspects.has(pid)) kill(this.#log)
      // An administrator's own containers are unknown to the CRI too, and must stay.
      const sandboxes = containers.filter(({ labels }) => labels['io.cri-containerd.kind'] === 'sandbox')
      const forgotten = await this.#forgottenSandboxes(sandboxes.map(({ id }) => id))
      const confirmed = forgotten.filter((id) => this.#suspects.has(id))
      this.#suspects = new Set([...strays.keys(), ...forgotten])
      for (const id of confirmed) {
        this.#log.warn('removing a sandbox that the runtime has forgotten', { id })
        await endTask(this.#connection, id)
        await this.#connection.containers.delete({ id }, call)
      }
    } catch (error) {
      this.#log.debug('failed to look for orphaned shims', { error: runtimeMessage(error) })
    }
  }

  /** containerd 2.3.8 drops a sandbox from the CRI, but keeps its container, if a call is cancelled just after the task is created. */
  async #forgottenSandboxes(ids: string[]): Promise<string[]> {
    const { runtime, tasks } = this.#connection
    const listed = new Set((await runtime.listPodSandbox({}, call)).items.map(({ id }) => id))
    const found: string[] = []
    for (const id of ids) {
      // A sandbox without a task is still starting.
      const task = listed.has(id) ? undefined : await tasks.get({ containerId: id }, call).catch(() => undefined)
      const status = task?.process?.status
      if (status === Status.CREATED || status === Status.STOPPED) found.push(id)
    }
    return found
  }
}

/** The shims that serve no known container, and the other shims' children that belong to none. Each comes with its removal. */
function strayProcesses(shims: Map<number, string>, known: Set<string>): Map<number, (log: Logger) => void> {
  const strays = new Map<number, (log: Logger) => void>()
  const pids = readdirSync('/proc').map(Number).filter(Boolean)
  const byParent = Map.groupBy(pids, (pid) => Number(/^.*\) \S (\d+)/s.exec(readText(`/proc/${pid}/stat`))?.[1]))
  // A container's cgroup is named after its ID.
  const isKnown = (pid: number) =>
    (readText(`/proc/${pid}/cgroup`).match(/[0-9a-f]{64}/g) ?? []).some((id) => known.has(id))
  for (const [shim, firstId] of shims) {
    const children = byParent.get(shim) ?? []
    const unknown = children.filter((pid) => !isKnown(pid))
    // A shared shim outlives the sandbox that it was started for.
    if (!known.has(firstId) && unknown.length === children.length)
      strays.set(shim, (log) => killShim(shim, children, log))
    else for (const pid of unknown) strays.set(pid, () => killIfUnstarted(pid))
  }
  return strays
}

function killShim(shim: number, children: number[], log: Logger): void {
  log.warn('terminating an orphaned shim', { pid: shim })
  for (const pid of [...children, shim]) {
    try {
      process.kill(pid, 'SIGKILL')
    } catch {
      // It has already exited.
    }
  }
}

/** Maps each shim's PID to the sandbox or container ID that it was started for. */
export function shimsOf(socketPath: string): Map<number, string> {
  const shims = [...runtimeProcesses('containerd-shim-runc-v2')]
  return new Map(
    shims
      .filter(([, words]) => normalize(words[words.indexOf('-address') + 1] ?? '') === socketPath)
      .map(([pid, words]) => [pid, words[words.indexOf('-id') + 1] ?? '']),
  )
}
