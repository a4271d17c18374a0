import { chmod, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { tryProgram } from '../../../../../mesh/program/program.ts'
import { processesOf, signal } from '../../../../payload/processes.ts'
import { unpackProxy } from '../../../../payload/proxy-program.ts'
import { type Configuration, configurationText } from './configuration.ts'
import { configurationName, countsSocket, jailName, logSocket, passwordSocket } from './paths.ts'
import { killHung, leastBusy, newestProcess } from './processes.ts'
import { type Observation, Responsiveness } from './responsiveness.ts'
import { identityOf, resume } from './resume.ts'
import { command, Servers } from './servers.ts'

export interface HaproxyOptions {
  directory: string
  program: string
  payload?: { path(name: string): string }
  /** Reports on the process that holds the ports. After `hung` or `gone` there is none until the next `load`. */
  observed(observation: Observation): void
  log: Logger
}

/** HAProxy refused to start with a configuration. The previous process keeps running. */
export class NotLoaded extends Error {
  /** Ports that another program listens on. */
  readonly ports: number[] = []
  /** Digests of patterns, ids of certificates, names of backends. */
  readonly culprits: string[] = []

  constructor(complaints: string, text: string) {
    const alerts = complaints.split('\n').filter((line) => line.startsWith('[ALERT]'))
    super(`HAProxy failed to start: ${(alerts[0] ?? complaints).slice(0, 400)}`)
    const lines = text.split('\n')
    for (const alert of alerts) {
      // Only the first location counts. The rest may quote a pattern, and so contain text that a tenant chose.
      const number = Number(/haproxy\.cfg:(\d+)/.exec(alert)?.[1])
      const line = lines[number - 1] ?? ''
      const title = lines.findLast((one, index) => index < number && !one.startsWith(' '))
      const port = /^ {2}bind (?:0\.0\.0\.0|::):(\d+)/.exec(line)?.[1]
      const culprit = line.startsWith('  bind ') ? /([0-9a-f]{24})\.pem/.exec(alert)?.[1] : line.split(' # ')[1]
      if (culprit) this.culprits.push(culprit)
      else if (title && /^(backend|listen) /.test(title)) this.culprits.push(title.split(' ')[1]!)
      else if (port && alert.includes('cannot bind')) this.ports.push(Number(port))
    }
  }
}

const answers = (socket: string) => command(socket, ['show version']).then(Boolean, () => false)

const pidName = 'haproxy.pid'
/** The limit of old processes that still have connections. Beyond it, the one with the fewest is terminated. */
const maxRetired = 64

/**
 * This node's HAProxy. Each new configuration starts a new process, which takes over the listening sockets, while the
 * old process finishes its connections. All keep running while the agent is down. Calls other than `setServers` and
 * `check` must not overlap.
 */
export class Haproxy {
  reloads = 0
  readonly #options: HaproxyOptions
  #command: string[] | undefined
  #loaded: { head: string; servers: Servers } | undefined
  /** The process that holds the ports, even if an earlier agent started it. */
  #current: Responsiveness | undefined
  /** Resolves when the process of an earlier agent has been found, and a hung one has exited. */
  #settled: Promise<void>
  /** Undefined until the processes of an earlier agent have been looked up. */
  #pids: number[] | undefined
  #written = new Set<string>()
  #isReloading = false
  #isFirstLoad = true

  constructor(options: HaproxyOptions) {
    this.#options = options
    this.#settled = newestProcess(options.program, options.directory).then(
      (found) => found && this.#watch(found.pid, found.socketPath),
      // The first `load` replaces that process in any case.
      (error) => options.log.warn("the previous agent's proxy was not found", { error: String(error) }),
    )
  }

  /** Call it once a second. It kills a process that hangs. */
  async check(): Promise<void> {
    await this.#settled
    await this.#current?.check()
  }

  /** Asks the process now, so that its answer is observed before the next `check`. */
  confirm(): void {
    void this.#current?.request()
  }

  /** Also true of a process that an earlier agent started. */
  isListening(): Promise<boolean> {
    return this.#answeringSocket().then(Boolean, () => false)
  }

  get directory(): string {
    return this.#options.directory
  }

  /**
   * Resolves when new connections use this configuration. Does not reload if only endpoints differ: see `setServers`.
   * Rejects with NotLoaded or a file system error.
   */
  async load(configuration: Configuration): Promise<void> {
    if (this.#current && this.#loaded?.head === configuration.head) return
    this.#isReloading = true
    try {
      await this.#reload(configuration)
    } finally {
      this.#isReloading = false
    }
  }

  /** Changes the endpoints of the running process, also during a `load`. False if that failed and a `load` is needed. */
  async setServers(configuration: Configuration): Promise<boolean> {
    const loaded = this.#loaded
    if (loaded?.head !== configuration.head) return true
    try {
      await loaded.servers.change(configuration)
      return true
    } catch (error) {
      if (loaded !== this.#loaded) return true
      this.#loaded = undefined
      // During a reload the old process closes its socket.
      if (!this.#isReloading)
        this.#options.log.warn('the proxy rejected an endpoint update; restarting it', { error: String(error) })
      return false
    }
  }

  /** Releases all ports. Open connections are allowed to finish. */
  async close(): Promise<void> {
    await this.#settled
    this.#current = undefined
    await this.#retire()
    this.#loaded = undefined
    await this.#keepOnly(new Set(), '')
  }

  async #reload(configuration: Configuration): Promise<void> {
    const { directory, program } = this.#options
    const words = await this.prepare()
    this.#pids ??= await processesOf(program)
    const text = configurationText(configuration)
    for (const [name, content] of configuration.files) {
      if (!this.#written.has(name)) await writeFile(join(directory, name), content, { mode: 0o600 })
      this.#written.add(name)
    }
    await writeFile(join(directory, configurationName), text, { mode: 0o600 })
    if (this.#isFirstLoad && (await this.#resume(configuration))) return
    // Each process has its own admin socket, so that no command reaches the previous one.
    const adminSocket = `admin-${crypto.randomUUID().slice(0, 8)}.sock`
    // A slow process still holds the ports, and only it can pass them on.
    const before = (await this.#answeringSocket()) ?? this.#current?.silentSocket
    await this.#settled
    const command = [...words, '-D', '-f', configurationName, '-p', pidName, ...(before ? ['-x', before] : [])]
    const env = { ADMIN_SOCKET: adminSocket, CONFIGURATION: identityOf(configuration), OPENSSL_CONF: '/dev/null' }
    const { exitCode, stderr } = await tryProgram(command, { cwd: directory, env })
    if (exitCode !== 0) throw new NotLoaded(stderr, text)
    const pid = Number(await readFile(join(directory, pidName), 'utf8'))
    this.#watch(pid, join(directory, adminSocket))
    await this.#retire()
    // The old process accepts connections until it has handled the signal.
    for (let tries = 0; before && tries < 500 && (await answers(join(directory, before))); tries++) await Bun.sleep(2)
    this.#pids.push(pid)
    this.#loaded = { head: configuration.head, servers: new Servers(join(directory, adminSocket), configuration) }
    this.reloads++
    await this.#keepOnly(new Set([...configuration.files.keys(), configurationName, adminSocket]), configuration.head)
  }

  /** Returns false if the previous agent's process has to be replaced. */
  async #resume(configuration: Configuration): Promise<boolean> {
    this.#isFirstLoad = false
    await this.#settled
    const current = this.#current
    // A reload repairs whatever made this fail.
    const servers = current && (await resume(current, configuration).catch(() => undefined))
    if (!servers || current !== this.#current) return false
    // The previous agent may have been killed in the middle of a reload.
    this.#pids = this.#pids!.filter((pid) => pid !== current.pid)
    await this.#retire()
    this.#pids.push(current.pid)
    this.#loaded = { head: configuration.head, servers }
    const names = [...configuration.files.keys(), configurationName, basename(current.socketPath)]
    await this.#keepOnly(new Set(names), configuration.head)
    return true
  }

  /** Creates the directories and unpacks HAProxy, once. Returns the command that runs it. */
  async prepare(): Promise<string[]> {
    if (this.#command) return this.#command
    const { directory, program, payload } = this.#options
    if (!payload)
      throw new Error(
        'this build does not include HAProxy (built with SKEIN_PAYLOAD=none): install an ingress controller',
      )
    await mkdir(join(directory, jailName), { recursive: true, mode: 0o700 })
    await chmod(join(directory, jailName), 0o711)
    this.#command = await unpackProxy(payload, program)
    return this.#command
  }

  #watch(pid: number, socketPath: string): void {
    const { program, observed, log } = this.#options
    const current = new Responsiveness(pid, socketPath, (observation) => {
      if (current !== this.#current) return
      if (observation !== 'answers') this.#current = this.#loaded = undefined
      if (observation === 'hung')
        this.#settled = killHung(program, pid).catch((error) =>
          log.warn('the hung proxy could not be killed', { error: String(error) }),
        )
      observed(observation)
    })
    this.#current = current
  }

  /** The admin socket of the process that holds the ports, even if an earlier agent started it. */
  async #answeringSocket(): Promise<string | undefined> {
    const { directory } = this.#options
    for (const name of await readdir(directory)) {
      if (name.startsWith('admin-') && (await answers(join(directory, name)))) return name
    }
    return undefined
  }

  async #retire(): Promise<void> {
    const { program, log } = this.#options
    this.#pids = await processesOf(program, this.#pids)
    // They stop accepting connections, and exit after the last one.
    signal(this.#pids, 'SIGUSR1')
    if (this.#pids.length <= maxRetired) return
    log.warn(
      `more than ${maxRetired} earlier configurations have open connections: closing the connections of the least used one`,
    )
    signal([await leastBusy(this.#pids.slice(0, -1))], 'SIGTERM')
  }

  /** Removes unused files, so that a private key stays on disk only while it is served. */
  async #keepOnly(names: Set<string>, head: string): Promise<void> {
    const { directory } = this.#options
    this.#written = names
    // The directory does not exist before the first start.
    for (const name of await readdir(directory, { recursive: true }).catch(() => [])) {
      // A process has a second admin socket of the same name in the jail.
      const isUsed = names.has(basename(name)) || head.includes(`unix@${name} `)
      if (isUsed || [jailName, passwordSocket, logSocket, countsSocket].includes(name)) continue
      await rm(join(directory, name), { force: true })
    }
  }
}
