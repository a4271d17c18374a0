import { existsSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Backoff } from '../../../../../../mesh/clock/backoff.ts'
import { within } from '../../../../../../mesh/clock/deadline.ts'
import { KeyedMutex } from '../../../../../../mesh/concurrency/keyed-mutex.ts'
import type { Logger } from '../../../../../../mesh/logger/logger.ts'
import { connectMirror } from '../../../../../../mesh/mirror/service/client.ts'
import type { MirrorControl, VolumeStatus } from '../../../../../../mesh/mirror/service/control.ts'
import { startProgram } from '../../../../../../mesh/program/program.ts'
import { isCompiled } from '../../../../../../mesh/thread/thread.ts'
import type { DataDirectory } from '../../../../../framework/data-directory.ts'
import { Reconciler, type Requeue } from '../../../../../framework/reconciler.ts'
import { processesNamed, signal } from '../../../../../payload/processes.ts'
import { stateDirectoryOf } from '../../../../../worker/runtime/state-directory.ts'
import { succeeds } from '../../image/program.ts'
import { loadFuse } from '../host.ts'

const processName = 'skein-mirror'
const dialEveryMs = 50
const probeEveryMs = 10_000
/**
 * A process that is silent for this long hangs. Killing it restarts the pods of every mirrored volume, so a slow disk must not
 * suffice. The time is counted in steps of at most `probeEveryMs`, so that a pause of the agent itself does not use it up.
 */
const silenceMs = 60_000

/** In memory, so that a boot forgets it. */
export const processDirectoryOf = ({ worker }: Pick<DataDirectory, 'worker'>): string =>
  `${stateDirectoryOf(resolve(worker))}-mirror`

const socketIn = (directory: string): string => join(directory, 'control.sock')

/** The agent's connection to the node's mirror process, which runs only while a volume is open and outlives the agent. See `ImageHost`. */
export class MirrorProcess {
  onChange = (_volume: string): void => {}
  #control: MirrorControl | undefined
  /** As last reported. It stays while the process is being upgraded. */
  #volumes: Record<string, VolumeStatus> = {}
  readonly #mutex = new KeyedMutex()
  /** An attempt pauses the writes of all volumes, for seconds if a disk is slow. */
  readonly #upgradePauses = new Backoff({ firstMs: probeEveryMs, maxMs: 3_600_000, factor: 4 })
  #nextUpgradeMs = 0
  #upgradeError: string | undefined
  readonly #supervisor = new Reconciler({
    reconcile: () => this.#supervise(),
    failed: ({ message }) => this.log.warn('the mirror process has a problem; trying again', { error: message }),
    retry: { firstMs: 250, maxMs: probeEveryMs },
  })

  /** @param program The installed file may have been replaced by another release, so the default is the agent's own executable. */
  constructor(
    private readonly directory: string,
    private readonly log: Logger,
    private readonly program = {
      executable: `/proc/${process.pid}/exe`,
      build: String(statSync('/proc/self/exe').ino),
    },
  ) {}

  /** Why the running process still has another build. */
  get upgradeError(): string | undefined {
    return this.#control && this.#control.status.build !== this.program.build ? this.#upgradeError : undefined
  }

  get volumes(): Readonly<Record<string, VolumeStatus>> {
    return this.#control?.status.volumes ?? this.#volumes
  }

  attach(): Promise<MirrorControl | undefined> {
    return this.#mutex.run('process', () => this.#connect())
  }

  start(): Promise<MirrorControl> {
    return this.#mutex.run('process', async () => (await this.#connect()) ?? this.#launch())
  }

  async stop(): Promise<void> {
    await this.#supervisor.stop()
    const control = this.#control
    this.#control = undefined
    if (control) await succeeds(control.exitIfIdle().finally(() => control.close()))
  }

  async #connect(): Promise<MirrorControl | undefined> {
    if (this.#control) return this.#control
    const control = await this.#dial()
    const names = new Set([...Object.keys(this.#volumes), ...Object.keys(control?.status.volumes ?? {})])
    this.#volumes = {}
    this.#control = control
    if (control) {
      control.onChange = (name) => this.onChange(name)
      void control.ended.then(() => this.#lose(control))
      this.#supervisor.wakeAfter(control.status.build === this.program.build ? probeEveryMs : 0)
    }
    for (const name of names) this.onChange(name)
    return control
  }

  /** Waits for a process that is starting or being upgraded, because an absent volume makes its pods restart. */
  async #dial(): Promise<MirrorControl | undefined> {
    for (let silentMs = 0; silentMs < silenceMs;) {
      const startMs = performance.now()
      const control = await connectMirror(socketIn(this.directory)).catch(() => undefined)
      if (control || !existsSync(this.directory) || mirrorProcessesOf(this.directory).length === 0) return control
      await Bun.sleep(dialEveryMs)
      silentMs += Math.min(probeEveryMs, performance.now() - startMs)
    }
    throw this.#kill()
  }

  #lose(control: MirrorControl): void {
    if (this.#control !== control) return
    this.#volumes = control.status.volumes
    this.#control = undefined
    this.#supervisor.wake()
  }

  async #launch(): Promise<MirrorControl> {
    await loadFuse()
    mkdirSync(this.directory, { recursive: true, mode: 0o700 })
    const errorsPath = join(this.directory, 'errors')
    const errors = (): string => (existsSync(errorsPath) ? readFileSync(errorsPath, 'utf8').trim().slice(-2000) : '')
    if (errors()) this.log.warn('the previous mirror process left this output', { output: errors() })
    rmSync(errorsPath, { force: true })
    const { executable, argv } = this.#command()
    const child = startProgram([executable, ...argv.slice(1)], {
      argv0: processName,
      cwd: '/',
      stdio: ['ignore', 'ignore', Bun.file(errorsPath)],
      detached: true,
      isUrgent: true,
    })
    child.unref()
    // A process has no name while it executes itself again.
    for (; child.exitCode === null && child.signalCode === null; await Bun.sleep(dialEveryMs)) {
      const control = await this.#connect()
      if (control) return control
    }
    throw new Error(`the mirror process did not start: ${errors() || 'an earlier one is still ending'}`)
  }

  #command(): { executable: string; argv: string[] } {
    const script = isCompiled ? [] : [join(import.meta.dir, '../../../../../main.ts')]
    const { executable, build } = this.program
    return { executable, argv: [processName, ...script, socketIn(this.directory), build] }
  }

  async #supervise(): Promise<Requeue> {
    const control = await this.attach()
    if (!control) return
    if (control.status.build !== this.program.build && performance.now() >= this.#nextUpgradeMs) {
      this.#nextUpgradeMs = performance.now() + this.#upgradePauses.nextMs()
      this.log.info('upgrading the mirror process')
      try {
        await this.#mutex.run('process', () => this.#unlessHung(control.upgrade(this.#command())))
      } catch (error) {
        this.#upgradeError = (error as Error).message
        throw error
      }
    } else await this.#unlessHung(control.exitIfIdle())
    return probeEveryMs
  }

  async #unlessHung<T>(response: Promise<T>): Promise<T> {
    const ended = succeeds(response)
    for (let silentMs = 0; silentMs < silenceMs; silentMs += probeEveryMs)
      if (await succeeds(within(probeEveryMs, ended, () => new Error('late')))) return response
    throw this.#kill()
  }

  /** Its volumes then return errors, and are mounted again. */
  #kill(): Error {
    signal(mirrorProcessesOf(this.directory), 'SIGKILL')
    return new Error('the mirror process did not respond, and was killed')
  }
}

export const mirrorProcessesOf = (directory: string): number[] => processesNamed(processName, socketIn(directory))
