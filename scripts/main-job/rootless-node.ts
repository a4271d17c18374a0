/** A node of the demo without root: an agent that runs from source, on loopback and without a worker. */

import { closeSync, mkdirSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { connectToCluster } from '../../agent/cli/remote/connection.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { type NodeStatus, readStatus } from '../../agent/framework/status.ts'
import { until } from '../../test/lab/until.ts'

const main = resolve(import.meta.dir, '../../agent/main.ts')

export const shellWord = (text: string): string =>
  /^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`

/** `127.0.0.1:PORT` with a free port. It is below the ephemeral range, so no outgoing connection takes it before a restart. */
export async function freeAddress(): Promise<string> {
  for (;;) {
    const port = 12_000 + Math.floor(Math.random() * 16_000)
    const options = { hostname: '127.0.0.1', port, socket: { data() {} } }
    try {
      Bun.listen(options).stop(true)
      // The mesh also uses the four UDP ports after its own.
      for (const offset of [0, 1, 2, 3, 4]) (await Bun.udpSocket({ ...options, port: port + offset })).close()
      return `127.0.0.1:${port}`
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error
    }
  }
}

export class RootlessNode {
  readonly name: string
  /** A script that runs `skein` for this node. */
  readonly command: string
  readonly kubeconfig: string
  readonly #directory: string
  readonly #data: string

  constructor(demoDirectory: string, name: string) {
    this.name = name
    this.#directory = join(demoDirectory, name)
    this.#data = join(this.#directory, 'data')
    this.command = join(this.#directory, 'skein')
    this.kubeconfig = join(this.#directory, 'kubeconfig.yaml')
  }

  /** Without a token, the node's first start creates a cluster. Returns the address of its API. */
  async configure(token?: string): Promise<string> {
    const file = (name: string): string => join(this.#directory, name)
    const settings = {
      name: this.name,
      site: 'demo',
      'data-dir': this.#data,
      'disable-worker': true,
      'disable-port-mapping': true,
      dht: 'none',
      listen: await freeAddress(),
      'mesh-listen': await freeAddress(),
      'write-kubeconfig': this.kubeconfig,
      ...(token ? { join: file('token') } : { 'recovery-key-file': file('recovery-key') }),
    }
    mkdirSync(this.#directory)
    if (token) writeFileSync(file('token'), token)
    writeFileSync(file('config.yaml'), `${Bun.YAML.stringify(settings, null, 2)}\n`)
    const [directory, bun, source] = [this.#directory, process.execPath, main].map(shellWord)
    const script = `#!/bin/sh\nunset SKEIN_TOKEN\nSKEIN_CONFIG_DIRECTORY=${directory} exec ${bun} ${source} "$@"\n`
    writeFileSync(this.command, script, { mode: 0o700 })
    return settings.listen
  }

  /** Resolves when the node is ready. The agent outlives this process and its terminal. */
  async start(): Promise<void> {
    const logFile = join(this.#directory, 'agent.log')
    const log = openSync(logFile, 'a')
    const agent = Bun.spawn([this.command, ...this.#startWords], {
      cwd: this.#directory,
      stdio: ['ignore', log, log],
      detached: true,
    })
    closeSync(log)
    agent.unref()
    await until(`${this.name} is ready`, async () => {
      if (agent.exitCode === null && agent.signalCode === null) return (await this.status())?.ready === true
      throw new Error(`${this.name} has exited: ${readFileSync(logFile, 'utf8').trim().split('\n').at(-1)}`)
    })
  }

  get #startWords(): string[] {
    return ['start', '--data-dir', this.#data]
  }

  /** Undefined while the agent does not run, or is too busy starting to respond. */
  status(): Promise<NodeStatus | undefined> {
    return readStatus(dataDirectoryAt(this.#data).statusSocket).catch(() => undefined)
  }

  /** Runs `skein`, and returns its output. */
  async run(...words: string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await Bun.$`${this.command} ${words} < /dev/null`.nothrow().quiet()
    if (exitCode !== 0) throw new Error(`skein ${words.join(' ')} failed on ${this.name}: ${stderr}${stdout}`)
    return stdout.toString().trimEnd()
  }

  /** Sends a request to this node's Kubernetes API, as kubectl would. */
  async request<Result>(method: string, path: string, body?: object): Promise<Result> {
    const connection = await connectToCluster({ kubeconfig: this.kubeconfig }, {})
    try {
      const headers = { 'content-type': 'application/json' }
      const signal = AbortSignal.timeout(30_000)
      const response = await connection.fetch(path, { method, headers, body: body && JSON.stringify(body), signal })
      if (!response.ok) throw new Error(`${method} ${path} failed on ${this.name}: ${await response.text()}`)
      return (await response.json()) as Result
    } finally {
      await connection.close()
    }
  }

  /** Kills the agent, also that of an earlier run. It is found by its data directory, because a saved process ID may have been reused. */
  kill(): void {
    const ending = `\0${this.#startWords.join('\0')}\0`
    for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
      try {
        if (!readFileSync(`/proc/${pid}/cmdline`, 'utf8').endsWith(ending)) continue
        process.kill(Number(pid), 'SIGKILL')
        // Its files and ports stay open until its last thread has exited.
        while (!/^State:\tZ.*^Threads:\t1$/ms.test(readFileSync(`/proc/${pid}/status`, 'utf8'))) Bun.sleepSync(20)
      } catch {
        // The process has exited, or belongs to another user.
      }
    }
  }
}
