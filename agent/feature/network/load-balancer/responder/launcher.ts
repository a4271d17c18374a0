import { existsSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Subprocess } from 'bun'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { startProgram } from '../../../../../mesh/program/program.ts'
import { isCompiled } from '../../../../../mesh/thread/thread.ts'
import { signal } from '../../../../payload/processes.ts'
import { type ResponderFiles, type ResponderOrder, type ResponderReport, responderName } from './files.ts'
import { stopResponder } from './stop.ts'

/** A responder that has not touched its report during this many checks, at least 2 s apart, hangs. Its successor must start before other nodes reset its clients. */
const maxSilentChecks = 2
const checkIntervalMs = 2000
/** A start or a single crash fails at most three checks, even on a busy server. */
const [maxFailedChecks, failureWindowMs] = [4, 60_000]

/** Keeps a responder of this release running, and passes the agent's orders to it. */
export class ResponderLauncher {
  #ordered: ResponderOrder | undefined
  #child: Subprocess | undefined
  #startedMs = Number.NEGATIVE_INFINITY
  #seen = { stamp: '', atMs: 0, silentChecks: 0 }
  /** When the latest checks found no working responder of this release. */
  #failedChecksMs: number[] = []

  constructor(
    private readonly files: ResponderFiles,
    private readonly log: Logger,
  ) {}

  /** Undefined while no responder runs. */
  get report(): ResponderReport | undefined {
    const { report } = this.files
    return this.files.runningPid(report) === undefined ? undefined : report
  }

  /** Whether the responder does not start, or keeps crashing or hanging. This ends within a minute of the repair. */
  get isFailing(): boolean {
    return this.#failedChecksMs.filter((atMs) => performance.now() - atMs < failureWindowMs).length > maxFailedChecks
  }

  /** The interfaces of the last order, which may be the previous agent's. */
  get wires(): ResponderOrder['wires'] {
    return (this.#ordered ?? this.files.order)?.wires ?? []
  }

  /** Call this every few seconds, also with the same order: the responder takes it as a sign of life. */
  order(order: ResponderOrder): void {
    const { report } = this
    const isHung = report !== undefined && this.#isHung()
    const isWorking = !isHung && report?.executable === statSync('/proc/self/exe').ino
    // First, because a full /run makes the write throw.
    if (!isWorking) this.#noteFailedCheck()
    if (!Bun.deepEquals(order, this.#ordered) || !this.files.touch('order')) this.files.write('order', order)
    this.#ordered = order
    if (isWorking) return
    if (isHung) {
      this.log.warn('the address responder hangs; restarting it')
      signal([report.pid], 'SIGKILL')
    }
    const isStarting = this.#child?.killed === false && this.#child.pid !== report?.pid
    if (!isStarting && performance.now() - this.#startedMs >= checkIntervalMs) this.#start()
  }

  /** The responder keeps the pool addresses, and gives up the API's. */
  detach(): void {
    if (this.#ordered) this.files.write('order', { ...this.#ordered, agentPid: undefined })
  }

  async stop(): Promise<void> {
    this.detach()
    this.#ordered = undefined
    this.#failedChecksMs = []
    await stopResponder(this.files)
  }

  #noteFailedCheck(): void {
    const [atMs, earlier] = [performance.now(), this.#failedChecksMs]
    if (atMs - (earlier.at(-1) ?? Number.NEGATIVE_INFINITY) >= checkIntervalMs)
      this.#failedChecksMs = [...earlier.slice(-maxFailedChecks), atMs]
  }

  #isHung(): boolean {
    const [stamp, atMs] = [this.files.stampOf('report') ?? '', performance.now()]
    if (stamp !== this.#seen.stamp) this.#seen = { stamp, atMs, silentChecks: 0 }
    else if (atMs - this.#seen.atMs >= checkIntervalMs)
      this.#seen = { stamp, atMs, silentChecks: this.#seen.silentChecks + 1 }
    return this.#seen.silentChecks >= maxSilentChecks
  }

  #start(): void {
    const { directory, errorsPath } = this.files
    const errors = existsSync(errorsPath) ? readFileSync(errorsPath, 'utf8').trim() : ''
    if (errors) this.log.error('the address responder has failed; starting it again', { error: errors.slice(-2000) })
    rmSync(errorsPath, { force: true })
    const script = isCompiled ? [] : [join(import.meta.dir, '../../../../main.ts')]
    this.#startedMs = performance.now()
    this.#seen.silentChecks = 0
    // The installed file may have been replaced by another release.
    this.#child = startProgram([`/proc/${process.pid}/exe`, ...script, directory], {
      argv0: responderName,
      cwd: '/',
      stdio: ['ignore', 'ignore', Bun.file(errorsPath)],
      detached: true,
      isUrgent: true,
    })
    this.#child.unref()
  }
}
