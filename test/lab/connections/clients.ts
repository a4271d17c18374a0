/** Clients that keep one connection and set no timeout, on hosts of the lab and in pods. They run client.py. */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Subprocess } from 'bun'
import type { Host } from '../host.ts'
import { until } from '../until.ts'
import { pythonPod } from './manifests.ts'
import { type ClientHistory, type ClientRecord, historiesOf, isDown } from './records.ts'

export interface ClientGroup {
  id: string
  count: number
  protocol: 'websocket' | 'postgres'
  /** `sends` waits for the response to each request. `listens` never sends. `connects` opens a connection for each request. */
  habit: 'sends' | 'listens' | 'connects'
  /** The time between two messages. A listener's is that of its server, or 0 if that sends nothing. */
  periodMs: number
  host: string
  port: number
  /** The HTTP host, and the name for TLS. */
  name?: string
  hasTls?: boolean
}

const program = join(import.meta.dir, 'client.py')

export class Clients implements AsyncDisposable {
  readonly #folder: string
  readonly #processes: Subprocess[] = []
  #generation = 0

  /** Creates the folder for the records, and removes it at the end. */
  constructor(folder: string) {
    this.#folder = folder
    mkdirSync(folder, { recursive: true })
    this.#nextGeneration()
  }

  /** Needs this machine's python3. */
  startOn(host: Host, groups: readonly ClientGroup[], place = 'outside'): void {
    const command = host.command(['python3', program, this.#folder, place, JSON.stringify(groups)])
    this.#processes.push(Bun.spawn(command, { stdin: 'ignore', stdout: 'inherit', stderr: 'inherit' }))
  }

  /** Runs the groups in a pod on each server. The servers must share the folder with this machine. */
  daemonSet(groups: readonly ClientGroup[]): object {
    const labels = { app: 'clients' }
    const container = {
      args: ['/records', '$(NODE)', JSON.stringify(groups)],
      volumeMounts: [{ name: 'records', mountPath: '/records' }],
    }
    const spec = {
      ...pythonPod(program, container),
      volumes: [{ name: 'records', hostPath: { path: this.#folder } }],
      terminationGracePeriodSeconds: 1,
    }
    return {
      apiVersion: 'apps/v1',
      kind: 'DaemonSet',
      metadata: { name: 'clients' },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    }
  }

  histories(): ClientHistory[] {
    // The last element is empty, or a line that is being written.
    const lines = this.#files().flatMap((file) => readFileSync(file, 'utf8').split('\n').slice(0, -1))
    // A real host that writes during a truncation leaves a hole.
    return historiesOf(lines.map((line): ClientRecord => JSON.parse(line.replaceAll('\0', ''))))
  }

  /** Forgets the records, gives every client a new connection, and waits until `count` clients are served. */
  async restart(count: number, timeoutMs?: number): Promise<void> {
    for (const file of this.#files()) truncateSync(file)
    this.#nextGeneration()
    await this.untilServed(count, timeoutMs)
  }

  async untilServed(count: number, timeoutMs?: number): Promise<void> {
    const isServed = (): boolean => this.histories().filter((history) => !isDown(history)).length === count
    await until(`${count} clients are served`, isServed, timeoutMs).catch((error: Error) => {
      const histories = this.histories()
      const down = new Set(histories.filter(isDown).map(({ group, place }) => `${group} (${place})`))
      throw new Error(`${error.message}; ${histories.length} have started, and these are down: ${[...down].join('; ')}`)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.#processes) child.kill('SIGKILL')
    await Promise.all(this.#processes.map(({ exited }) => exited))
    rmSync(this.#folder, { recursive: true, force: true })
  }

  #files(): string[] {
    return readdirSync(this.#folder).flatMap((name) => (name.endsWith('.jsonl') ? join(this.#folder, name) : []))
  }

  #nextGeneration(): void {
    writeFileSync(join(this.#folder, 'next'), String(++this.#generation))
    renameSync(join(this.#folder, 'next'), join(this.#folder, 'generation'))
  }
}
