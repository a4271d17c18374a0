import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { backoffMs } from '../../../mesh/clock/backoff.ts'
import { StopSignal } from '../../../mesh/concurrency/stop-signal.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import { isNotFound, type RuntimeConnection, runtimeMessage } from '../runtime/connection.ts'
import { discardOutput, execCallOptions, killCommand } from './exec-kill.ts'

const cleanupBackoff = { firstMs: 500, maxMs: 60_000 }
/** In a command's folder, beside its FIFOs: the container's ID. */
const containerFile = 'container'

/** The command of one exec session. */
export interface ExecRecord {
  ids: { containerId: string; execId: string }
  /** For the command's FIFOs. */
  folder: string
  /** Triggered when the session must end before the command has: its client has left, or the agent stops. */
  interruption: StopSignal
  /**
   * Kills the command and its process group unless it has exited, and deletes it. Resolves after the first attempt; a failed attempt is
   * repeated in the background.
   */
  remove(options?: { hasExited: boolean }): Promise<void>
}

/**
 * Owns the commands of this node's exec sessions. Each has a folder from before it is created until containerd has
 * deleted it, so the next agent removes whatever this one could not.
 */
export class ExecRecords {
  readonly #connection: RuntimeConnection
  readonly #root: string
  readonly #log: Logger
  /** By exec ID, until the first attempt to remove the command has ended. */
  readonly #open = new Map<string, { interruption: StopSignal; removed: Promise<void> }>()
  #isStopped = false

  constructor(connection: RuntimeConnection, stateDirectory: string, log: Logger) {
    this.#connection = connection
    this.#root = join(stateDirectory, 'exec')
    this.#log = log
  }

  /** Removes the commands of an earlier agent, in the background. */
  start(): void {
    if (!existsSync(this.#root)) return
    for (const execId of readdirSync(this.#root)) if (!this.#open.has(execId)) void this.#remove(execId, false)
  }

  /** Ends all sessions. Call it before the runtime connection closes. */
  async stop(): Promise<void> {
    this.#isStopped = true
    const open = [...this.#open.values()]
    for (const { interruption } of open) interruption.trigger()
    await Promise.all(open.map(({ removed }) => removed))
  }

  /** The caller must `remove` the record. */
  add(containerId: string): ExecRecord {
    if (this.#isStopped) throw new Error("the node's agent is stopping")
    const execId = `exec-${crypto.randomUUID()}`
    const folder = join(this.#root, execId)
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    writeFileSync(join(folder, containerFile), containerId)
    const interruption = new StopSignal()
    const removed = Promise.withResolvers<void>()
    this.#open.set(execId, { interruption, removed: removed.promise })
    const remove = async ({ hasExited } = { hasExited: false }): Promise<void> => {
      await this.#remove(execId, hasExited)
      this.#open.delete(execId)
      removed.resolve()
    }
    return { ids: { containerId, execId }, folder, interruption, remove }
  }

  async #remove(execId: string, hasExited: boolean, attempt = 1): Promise<void> {
    const folder = join(this.#root, execId)
    try {
      await this.#deleteProcess(execId, folder, hasExited)
      new OwnDirectory(this.#root).removeSync(folder)
    } catch (error) {
      if (this.#isStopped) return
      if (attempt === 1) this.#log.warn('exec command not removed, trying again', { error: runtimeMessage(error) })
      const retry = () => this.#isStopped || this.#remove(execId, hasExited, attempt + 1)
      setTimeout(retry, backoffMs(cleanupBackoff, attempt)).unref()
    }
  }

  async #deleteProcess(execId: string, folder: string, hasExited: boolean): Promise<void> {
    const file = join(folder, containerFile)
    const containerId = existsSync(file) ? readFileSync(file, 'utf8') : ''
    // The record was never completed, so no command was created.
    if (containerId === '') return
    const ids = { containerId, execId }
    using _ = discardOutput(folder)
    try {
      if (!hasExited) await killCommand(this.#connection, ids)
      await this.#connection.tasks.deleteProcess(ids, execCallOptions)
    } catch (error) {
      if (!isNotFound(error)) throw error
    }
  }
}
