import { statfsSync, statSync } from 'node:fs'
import { mkdir, rename } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { msUntilNextTick } from '../../../mesh/clock/interval-boundary.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Warning } from '../../framework/warning.ts'
import type { PodRuntimeState } from '../model/state.ts'
import { defaultLimits, type NodeLimits } from '../node/flags.ts'
import { type RuntimeConnection, runtimeMessage } from '../runtime/connection.ts'
import type { PodLogs } from './pod-logs.ts'
import { rotatedFiles, rotatedName } from './rotated-files.ts'
import { type LogFile, logsToTrim } from './trim.ts'
import { containerLogsTrimmed } from './warnings.ts'

/** Upstream's default of containerLogMonitorInterval. */
const intervalMs = 10_000
/** A fast-growing log is checked more often, but rotated file names have a resolution of one second. */
const minIntervalMs = 1000
/** Logs are trimmed to keep this much of their file system free, or half of a smaller one. */
const spareBytes = 50 * 2 ** 20
const reportedMs = 3600_000

/** The pods whose logs are rotated. */
interface NodePods {
  all(): readonly { pod: Pod; runtime: PodRuntimeState }[]
}

/** A log that grows. */
export interface LogGrowth {
  /** Since it was last rotated. */
  sizeBytes: number
  bytesPerMs: number
}

/** The delay until the next check, chosen so that no log grows far beyond its limit. Pure. */
export function nextCheckMs(logs: readonly LogGrowth[], { maxLogBytes }: NodeLimits = defaultLimits): number {
  const fullMs = logs.map(({ sizeBytes, bytesPerMs }) => (maxLogBytes - sizeBytes) / bytesPerMs)
  return Math.max(minIntervalMs, Math.min(intervalMs, ...fullMs))
}

/**
 * The timestamp for a rotated file's name. Files are ordered by name alone, so it is always later than the previous
 * file's, even if the clock was ahead then. Pure.
 */
export function rotationMs(last: string | undefined, nowMs: number): number {
  const [, ...parts] = last?.match(/\.(\d{4})(\d\d)(\d\d)-(\d\d)(\d\d)(\d\d)$/) ?? []
  if (parts.length === 0) return nowMs
  const [year, month, day, hour, minute, second] = parts.map(Number) as [number, number, number, number, number, number]
  return Math.max(nowMs, Date.UTC(year, month - 1, day, hour, minute, second + 1))
}

/** Keeps container logs bounded: a large one is renamed, and the runtime opens a new one. */
export class LogRotation {
  readonly #connection: RuntimeConnection
  readonly #pods: NodePods
  readonly #logs: PodLogs
  readonly #log: Logger
  readonly #limits: NodeLimits
  /** Sizes at the last check, by container ID. */
  #seen = new Map<string, { sizeBytes: number; atMs: number }>()
  /** The last pod whose logs were trimmed. */
  #trimmed: { pod: string; directory: string; atMs: number } | undefined
  #timer: ReturnType<typeof setTimeout> | undefined
  #isStopped = false
  #running: Promise<void> | undefined

  constructor(connection: RuntimeConnection, pods: NodePods, logs: PodLogs, log: Logger, limits = defaultLimits) {
    this.#logs = logs
    this.#limits = limits
    this.#connection = connection
    this.#pods = pods
    this.#log = log
  }

  get warnings(): Warning[] {
    const last = this.#trimmed
    return last && performance.now() - last.atMs < reportedMs ? [containerLogsTrimmed(last.pod, last.directory)] : []
  }

  start(): void {
    this.#lookIn(intervalMs)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    clearTimeout(this.#timer)
    await this.#running
  }

  #lookIn(delayMs: number): void {
    if (this.#isStopped) return
    this.#timer = setTimeout(() => {
      this.#running = this.#rotateAll().then((nextMs) => this.#lookIn(nextMs))
    }, delayMs)
  }

  /** Resolves to the delay until the next check. */
  async #rotateAll(): Promise<number> {
    const before = this.#seen
    this.#seen = new Map()
    const growing: LogGrowth[] = []
    let anyLog: string | undefined
    for (const { runtime } of this.#pods.all()) {
      for (const { id, state, logPath } of runtime.containers) {
        if (state !== 'running') continue
        try {
          // The runtime holds the file open, so its metadata is in memory. The thread pool would cost two wake-ups per log.
          const size = statSync(logPath, { throwIfNoEntry: false })?.size ?? (await this.#reopen(id, logPath))
          anyLog = logPath
          const atMs = performance.now()
          const last = before.get(id) ?? { sizeBytes: 0, atMs: atMs - intervalMs }
          const bytesPerMs = (size - last.sizeBytes) / Math.max(1, atMs - last.atMs)
          const isLarge = size > this.#limits.maxLogBytes
          if (isLarge) await this.#rotate(id, logPath)
          const sizeBytes = isLarge ? 0 : size
          this.#seen.set(id, { sizeBytes, atMs })
          if (bytesPerMs > 0) growing.push({ sizeBytes, bytesPerMs })
        } catch (error) {
          this.#log.debug('container log not rotated', { file: logPath, error: runtimeMessage(error) })
        }
      }
    }
    if (anyLog !== undefined) {
      await this.#trim(anyLog).catch((error: unknown) => {
        this.#log.debug('container logs not trimmed', { error: runtimeMessage(error) })
      })
    }
    return Math.max(minIntervalMs, Math.min(nextCheckMs(growing, this.#limits), msUntilNextTick(intervalMs)))
  }

  /** The runtime would keep writing to a deleted file, without any limit. Returns the size of the new file. */
  async #reopen(containerId: string, file: string): Promise<number> {
    await mkdir(dirname(file), { recursive: true, mode: 0o755 })
    await this.#connection.runtime.reopenContainerLog({ containerId }, { timeoutMs: 15_000 })
    return 0
  }

  /** On a full file system, no log would grow to the size at which it is rotated, and all containers would lose their output. */
  async #trim(anyLog: string): Promise<void> {
    const { bavail, blocks, bsize } = statfsSync(anyLog)
    const neededBytes = Math.min(spareBytes, (blocks * bsize) / 2) - bavail * bsize
    if (neededBytes <= 0) return
    const files: (LogFile & { path: string; pod: string; id: string })[] = []
    for (const { pod, runtime } of this.#pods.all()) {
      const { namespace = '', name } = pod.metadata!
      for (const { id, state, logPath } of runtime.containers) {
        for (const path of [...(await rotatedFiles(logPath).catch(() => [])), logPath]) {
          const { size: sizeBytes = 0, mtimeMs: modifiedMs = 0 } = statSync(path, { throwIfNoEntry: false }) ?? {}
          const isCurrent = path === logPath && state === 'running'
          if (sizeBytes > 0)
            files.push({ namespace, sizeBytes, modifiedMs, isCurrent, path, id, pod: `${namespace}/${name}` })
        }
      }
    }
    for (const { path, id, pod, isCurrent } of logsToTrim(files, neededBytes).reverse()) {
      this.#trimmed = { pod, directory: dirname(dirname(dirname(path))), atMs: performance.now() }
      await this.#logs.discard(path)
      if (isCurrent) await this.#reopen(id, path)
    }
  }

  async #rotate(containerId: string, file: string): Promise<void> {
    const rotated = rotatedName(file, rotationMs((await rotatedFiles(file)).at(-1), Date.now()))
    await rename(file, rotated)
    try {
      await this.#connection.runtime.reopenContainerLog({ containerId }, { timeoutMs: 15_000 })
    } catch (error) {
      // The runtime still writes into the renamed file.
      await rename(rotated, file)
      throw error
    }
    const old = await rotatedFiles(file)
    for (const name of old.slice(0, Math.max(0, old.length - (this.#limits.maxLogFiles - 1))))
      await this.#logs.retire(name)
  }
}
