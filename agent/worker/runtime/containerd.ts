import { createHash } from 'node:crypto'
import {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { nextBackoffMs } from '../../../mesh/clock/backoff.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { msUntilNextTick } from '../../../mesh/clock/interval-boundary.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { startProgram } from '../../../mesh/program/program.ts'
import type { Payload } from '../../payload/payload.ts'
import type { RegistryDirectories } from '../oci/registry.ts'
import { removeBrokenCniResults } from './cni-results.ts'
import { connectRuntime, type RuntimeConnection, runtimeMessage } from './connection.ts'
import { allRedirectsSetting, containerdConfiguration, maxTasksOfShim } from './containerd-configuration.ts'
import type { RuntimeHandler } from './flags.ts'
import type { HostCapabilities } from './host-capabilities.ts'
import { type RuntimePaths, recordExits } from './missed-exits.ts'
import { pacedEnvironment, pacingProxyOf, pullEnvironment, pullSettingsHash } from './registry-settings.ts'
import { runtimeCommandLine, runtimeProcesses } from './runtime-processes.ts'

/** Called while containerd is not running. An error fails the launch. */
export interface LaunchChecks {
  beforeLaunch(): Promise<void>
  /** containerd has exited at its start with this output. True if the cause is removed, so that it can be launched again. */
  afterExit?(output: string): Promise<boolean>
}

export interface ContainerdOptions {
  checks?: LaunchChecks
  payload: Payload
  /** Kept over reboots. */
  dataDirectory: string
  /** On a tmpfs; short, since a socket's path has at most 107 bytes. */
  stateDirectory: string
  cniConfiguration: string
  registries: RegistryDirectories
  handlers?: readonly RuntimeHandler[]
  pauseImage: string
  sharesImages?: boolean
  /** Starts without the destination policy, so that the first pull needs no restart. */
  allowsAllRedirects?: boolean
  facts: HostCapabilities
  clock: Clock
  /** Ends the start. */
  signal?: AbortSignal
  log: Logger
}

/** Includes the time that containerd waits for stalled shims. */
const startTimeoutMs = 90_000
/** While containerd responds. Its exit is noticed at once, as that of a child process or through `checkProcess`. */
const healthyIntervalMs = 10_000
/** The Node status asks containerd on the same tick. Its response, if there is one after this time, saves a request. */
const statusLagMs = 1000
/** While it does not respond, or has just been restarted. */
const checkIntervalMs = 1000
/** The least time between two health requests. */
const askIntervalMs = 5000
const hungAfterFailures = 6
const maxRestartDelayMs = 30_000
const maxLogBytes = 16 << 20

/**
 * Supervises the embedded containerd. It is started detached, so it and all containers survive this process, even kill
 * -9. The next agent adopts it, and it is restarted if it dies or hangs.
 */
export class Containerd {
  readonly socketPath: string
  readonly connection: RuntimeConnection
  /** Why it could not be started again after an exit. */
  launchError: string | undefined
  readonly #options: ContainerdOptions
  /** Of the running process. */
  #configFile: string
  /** For the next launch. */
  #nextConfigFile: string
  #allowsAllRedirects: boolean
  #reconfigured: Promise<void> = Promise.resolve()
  readonly #logFile: string
  #pid = 0
  #proxyUrl: string | undefined
  #isAdopted = false
  #silentSinceMs: number | undefined
  #stopped = false
  /** The supervisor is in its long pause, which `checkProcess` may end. */
  #isWatching = false
  #supervisor: Promise<void> = Promise.resolve()
  #wake: (() => void) | undefined
  readonly #restartListeners = new Set<() => void>()

  private constructor(options: ContainerdOptions) {
    const { dataDirectory, stateDirectory } = options
    this.#options = options
    this.socketPath = join(stateDirectory, 'containerd.sock')
    if (Buffer.byteLength(this.socketPath) > 100) {
      throw new Error(`the state directory ${stateDirectory} is too long for a unix socket's path: name a shorter one`)
    }
    this.connection = connectRuntime(this.socketPath)
    this.#logFile = join(dataDirectory, 'containerd.log')
    for (const directory of [dataDirectory, stateDirectory]) mkdirSync(directory, { recursive: true, mode: 0o700 })
    // A policy that was off stays off until the next pull, because the settings may not have loaded yet.
    const previous = this.#configFiles()
    this.#allowsAllRedirects =
      options.allowsAllRedirects || previous.some((file) => readFileSync(file).includes(allRedirectsSetting))
    // First, because the disk may be full.
    for (const file of previous) rmSync(file)
    this.#configFile = this.#nextConfigFile = this.#writeConfiguration(this.#allowsAllRedirects)
  }

  get #paths(): RuntimePaths {
    const { dataDirectory, stateDirectory } = this.#options
    return {
      root: join(dataDirectory, 'containerd'),
      state: join(stateDirectory, 'containerd'),
      socket: this.socketPath,
    }
  }

  #configFiles(): string[] {
    const { dataDirectory } = this.#options
    return readdirSync(dataDirectory)
      .filter((name) => /^containerd-[0-9a-f]{16}\.toml$/.test(name))
      .map((name) => join(dataDirectory, name))
  }

  /** Returns the file's path. */
  #writeConfiguration(allowsAllRedirects: boolean): string {
    const options = this.#options
    const { payload, dataDirectory, stateDirectory, registries, cniConfiguration } = options
    const text = containerdConfiguration(
      {
        ...this.#paths,
        runcRoot: join(stateDirectory, 'runc'),
        registries,
        cniConfiguration,
        cniPlugins: payload.path('cni'),
        runc: payload.path('bin/runc'),
        handlers: options.handlers ?? [],
        sharesImages: options.sharesImages,
        allowsAllRedirects,
      },
      options.facts,
      options.pauseImage,
      createHash('sha256').update(JSON.stringify(payload.manifest)).update(pullSettingsHash()).digest('hex'),
    )
    const fingerprint = createHash('sha256').update(text).digest('hex').slice(0, 16)
    const file = join(dataDirectory, `containerd-${fingerprint}.toml`)
    writeFileSync(file, text, { mode: 0o600 })
    for (const other of this.#configFiles()) if (other !== file) rmSync(other)
    return file
  }

  /** Adopts the containerd that runs for this directory already, or starts one; resolves when it answers. */
  static async start(options: ContainerdOptions): Promise<Containerd> {
    const containerd = new Containerd(options)
    try {
      await containerd.#begin()
      return containerd
    } catch (error) {
      containerd.connection.close()
      throw error
    }
  }

  async #begin(): Promise<void> {
    const found = this.#find()
    if (found?.current && (await this.#answers(5000))) {
      this.#pid = found.pid
      this.#isAdopted = true
      this.#options.log.info('containerd adopted', { pid: found.pid })
    } else {
      // Another configuration or an upgraded payload: containers live on without it.
      if (found) await this.#end(found.pid)
      await removeBrokenCniResults()
      await this.#launch(this.#options.signal)
    }
    this.#supervisor = this.#supervise()
  }

  get pid(): number {
    return this.#pid
  }

  /** It ran before this process: it may still be doing what an earlier one has asked for. */
  get isAdopted(): boolean {
    return this.#isAdopted
  }

  /** Called whenever it was started again; events of the meantime are lost. */
  onRestart(listener: () => void): void {
    this.#restartListeners.add(listener)
  }

  /** Resolves when it has exited. Containers keep running. */
  async restart(): Promise<void> {
    await this.#end(this.#pid)
    this.#wake?.()
  }

  /** Restarts containerd with an HTTP proxy, unless it already uses that one. Containers keep running. */
  async useProxy(url: string): Promise<void> {
    this.#proxyUrl = url
    if (pacingProxyOf(this.#pid) === url) return
    this.#options.log.info("restarting containerd to apply the site's download limit")
    await this.#restartAndWait()
  }

  /** Turns containerd's destination policy off or on. A change restarts containerd, and containers keep running. */
  async allowAllRedirects(isAllowed: boolean): Promise<void> {
    if (isAllowed !== this.#allowsAllRedirects) {
      this.#nextConfigFile = this.#writeConfiguration(isAllowed)
      this.#allowsAllRedirects = isAllowed
      this.#options.log.info('restarting containerd to change its destination policy', { isEnforced: !isAllowed })
      this.#reconfigured = this.#reconfigured.then(() => this.#restartAndWait())
    }
    await this.#reconfigured
  }

  async #restartAndWait(): Promise<void> {
    await this.restart()
    for (let ms = 0; ms < startTimeoutMs && !this.#stopped && !(await this.#answers(1000)); ms += 100)
      await Bun.sleep(100)
  }

  /** Ends the supervision; containerd and containers stay. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#wake?.()
    // First: one that hangs would keep the supervisor waiting.
    this.connection.close()
    await this.#supervisor
  }

  /** Restarts containerd at once if it has exited. An adopted containerd is no child process, so its exit is not signalled. */
  checkProcess(): void {
    if (this.#isWatching && !this.#alive()) this.#wake?.()
  }

  /** Ends supervision and containerd itself; running containers stay (for tests and uninstalling). */
  async terminate(): Promise<void> {
    await this.stop()
    await this.#end(this.#pid)
  }

  /** By its command line, which names our directory: no pid file that could be missing or stale. */
  #find(): { pid: number; current: boolean } | undefined {
    const prefix = join(this.#options.dataDirectory, 'containerd-')
    for (const [pid, words] of runtimeProcesses('containerd')) {
      const config = words[words.indexOf('--config') + 1] ?? ''
      if (config.startsWith(prefix)) return { pid, current: config === this.#configFile }
    }
    return undefined
  }

  #alive(): boolean {
    return runtimeCommandLine(this.#pid, 'containerd').includes(this.#configFile)
  }

  async #launch(signal?: AbortSignal): Promise<void> {
    const { payload, log, clock, checks } = this.#options
    signal?.throwIfAborted()
    await checks?.beforeLaunch()
    using _recording = recordExits(this.#paths, log)
    const startedMs = clock.monotonicMs()
    const logFd = openSync(this.#logFile, 'a', 0o600)
    const logOffset = statSync(this.#logFile).size
    const program = payload.path('bin/containerd')
    this.#configFile = this.#nextConfigFile
    let child: Bun.Subprocess
    try {
      child = startProgram([program, '--config', this.#configFile], {
        detached: true,
        stdio: ['ignore', logFd, logFd],
        cwd: '/',
        env: {
          PATH: `${payload.path('bin')}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin`,
          LD_LIBRARY_PATH: payload.path('lib'),
          // containerd reconnects to this many tasks at once. A stalled shim then delays its start by two timeouts at most.
          GOMAXPROCS: String(Math.max(navigator.hardwareConcurrency, maxTasksOfShim / 2)),
          ...(this.#proxyUrl ? pacedEnvironment(this.#proxyUrl) : pullEnvironment()),
        },
        onExit: () => this.#wake?.(),
      })
    } catch (error) {
      throw new Error(`cannot start containerd: ${(error as Error).message}`)
    } finally {
      closeSync(logFd)
    }
    child.unref()
    this.#pid = child.pid
    while (!(await this.#answers(1000))) {
      if (this.#stopped) return
      signal?.throwIfAborted()
      if (child.exitCode !== null || child.signalCode !== null) {
        const output = readFileSync(this.#logFile).subarray(logOffset).toString()
        if (await checks?.afterExit?.(output)) return this.#launch(signal)
        throw new Error(`containerd exited immediately:\n${/^panic: .*/m.exec(output)?.[0] ?? this.#logTail()}`)
      }
      if (clock.monotonicMs() - startedMs > startTimeoutMs) {
        throw new Error(`containerd is not responding after ${startTimeoutMs / 1000} s:\n${this.#logTail()}`)
      }
      await Bun.sleep(15)
    }
    log.info('containerd started', { pid: this.#pid, ms: Math.round(clock.monotonicMs() - startedMs) })
  }

  /** The time since the first health request that is still unanswered, or else 0. */
  get silentMs(): number {
    return this.#silentSinceMs === undefined ? 0 : this.#options.clock.monotonicMs() - this.#silentSinceMs
  }

  #logTail(): string {
    return readFileSync(this.#logFile, 'utf8').trim().split('\n').slice(-5).join('\n')
  }

  async #answers(timeoutMs: number): Promise<boolean> {
    try {
      // The CRI plugin answers only once it has read its containers back.
      await this.connection.runtime.status({}, { timeoutMs })
      return true
    } catch (error) {
      this.#options.log.debug('containerd is not responding', { error: runtimeMessage(error) })
      return false
    }
  }

  async #end(pid: number): Promise<void> {
    const gone = () => runtimeCommandLine(pid, 'containerd').length === 0
    for (const [signal, tries] of [
      ['SIGTERM', 100],
      ['SIGKILL', 500],
    ] as const) {
      if (gone()) return
      try {
        process.kill(pid, signal)
      } catch {
        return
      }
      for (let i = 0; i < tries && !gone(); i++) await Bun.sleep(20)
    }
  }

  async #supervise(): Promise<void> {
    const { clock, log } = this.#options
    let failures = 0
    let delayMs = 0
    let askedMs = clock.monotonicMs()
    while (!this.#stopped) {
      const isHealthy = failures === 0 && delayMs === 0
      this.#isWatching = isHealthy
      await this.#pause(isHealthy ? msUntilNextTick(healthyIntervalMs) + statusLagMs : checkIntervalMs)
      this.#isWatching = false
      if (this.#stopped) return
      if (this.#alive()) {
        delayMs = 0
        if (clock.monotonicMs() - askedMs < askIntervalMs) continue
        askedMs = clock.monotonicMs()
        const hasAnswered = performance.now() - this.connection.succeededMs('Status') < 2 * statusLagMs
        failures = hasAnswered || (await this.#answers(5000)) ? 0 : failures + 1
        this.#silentSinceMs = failures === 0 ? undefined : (this.#silentSinceMs ?? askedMs)
        // A launch that has timed out may still succeed.
        if (failures === 0 && this.launchError !== undefined) this.#restarted()
        if (failures < hungAfterFailures) {
          this.#boundLog()
          continue
        }
        log.error('containerd is unresponsive; killing it', { pid: this.#pid })
        await this.#end(this.#pid)
      }
      failures = 0
      log.warn('containerd exited; restarting it', { pid: this.#pid })
      if (delayMs > 0) await this.#pause(delayMs)
      delayMs = nextBackoffMs({ firstMs: 500, maxMs: maxRestartDelayMs }, delayMs)
      if (this.#stopped) return
      try {
        await this.#launch()
        this.#restarted()
      } catch (error) {
        this.launchError = runtimeMessage(error)
        log.error('containerd cannot be started', { error: this.launchError })
      }
    }
  }

  #restarted(): void {
    this.launchError = undefined
    this.#silentSinceMs = undefined
    for (const listener of this.#restartListeners) listener()
  }

  /** Ends early when the process ends or `stop` is called. */
  async #pause(ms: number): Promise<void> {
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, ms)
      this.#wake = () => {
        clearTimeout(timer)
        resolve()
      }
    })
    this.#wake = undefined
  }

  /** It appends, so cutting the file is enough. */
  #boundLog(): void {
    if (statSync(this.#logFile).size > maxLogBytes) truncateSync(this.#logFile)
  }
}
