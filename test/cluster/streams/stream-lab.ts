import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { parse } from 'yaml'
import { stateDirectoryOf } from '../../../agent/worker/runtime/state-directory.ts'
import { output } from '../../lab/command.ts'
import type { Lab } from '../../lab/lab.ts'
import { containerdPid, processUse } from '../../lab/process-use.ts'
import type { Server } from '../../lab/server.ts'
import { until } from '../../lab/until.ts'
import type { Result, Round } from './clients.ts'
import { streamPod, streamText } from './pod.ts'

const port = 6443

export type Usage = Record<string, { descriptors: number; ownMb: number }>

/** Two servers. The pod is on `home`, and streams through `other` cross the link between them. */
export class StreamLab {
  readonly results: Result[] = []

  private constructor(
    readonly home: Server,
    readonly other: Server,
    readonly seed: number,
  ) {}

  static async open(lab: Lab, seed: number): Promise<StreamLab> {
    const equipment = { flags: ['--dht', 'none', '--listen', `0.0.0.0:${port}`], images: ['busybox'] }
    const [home, other] = [await lab.publicServer('home', 1, equipment), await lab.publicServer('other', 2, equipment)]
    const streams = new StreamLab(home, other, seed)
    await Bun.write(join(streams.#directory, 'text'), streamText())
    await home.up()
    await home.kubectl(['create', '-f', '-'], { stdin: JSON.stringify(streamPod(home.name, streams.#directory)) })
    await home.pack([other])
    await other.up()
    await home.kubectl(['wait', '--for=condition=Ready', 'pod/streams', '--timeout=150s'])
    await until('the log is complete', async () =>
      (await home.kubectl(['logs', 'streams', '-c', 'main', '--tail=1'])).includes('5999 5999'),
    )
    await streams.#untilServed()
    return streams
  }

  get #stateDirectory(): string {
    return stateDirectoryOf(join(this.home.dataDirectory, 'worker'))
  }

  get #directory(): string {
    return join(this.home.directory, 'streams')
  }

  /** With `restart`, that agent gets the signal when a fifth of the streams have ended. */
  async round(count: number, restart?: { server: Server; signal: 'SIGTERM' | 'SIGKILL' }): Promise<Result[]> {
    const round: Round = {
      firstSeed: this.seed * 1_000_000 + this.results.length,
      count,
      isDisturbed: restart !== undefined,
      directory: this.#directory,
      servers: [this.home, this.other].map(accessOf),
    }
    const command = this.home.host.command([process.execPath, join(import.meta.dir, 'clients.ts')])
    const clients = Bun.spawn(command, { stdin: Buffer.from(JSON.stringify(round)), stderr: 'inherit' })
    const results: Result[] = []
    for await (const line of createInterface({ input: Readable.from(clients.stdout) })) {
      if (results.push(JSON.parse(line)) !== Math.ceil(count / 5) || !restart) continue
      await restart.server.end(restart.signal)
      await restart.server.start()
    }
    if (results.length < count) throw new Error(`the clients exited with ${await clients.exited}`)
    if (restart) await this.#untilServed()
    this.results.push(...results)
    return results
  }

  /** The commands and their records that remain although no client is connected. */
  async leftovers(): Promise<string[]> {
    const records = readdirSync(join(this.#stateDirectory, 'exec'))
    const list = await this.home.kubectl(['exec', 'streams', '-c', 'main', '--', 'ps', '-o', 'stat,args'])
    const processes = list.trim().split('\n').slice(1)
    // Busybox's nc sometimes leaves a child that has exited unreaped.
    return [...records, ...processes.filter((line) => !/nc -ll| ps -o|^Z/.test(line))]
  }

  async usage(): Promise<Usage> {
    const shims = await output(['pgrep', '-f', `shim.* ${this.#stateDirectory}/`])
    const pids = {
      agent: [this.home.pid!],
      otherAgent: [this.other.pid!],
      containerd: [containerdPid(this.home)],
      shims: shims.trim().split('\n').map(Number),
    }
    const usageOf = (all: number[]) => ({
      descriptors: all.reduce((sum, pid) => sum + readdirSync(`/proc/${pid}/fd`).length, 0),
      ownMb: Math.round(all.reduce((sum, pid) => sum + processUse(pid).ownMb, 0)),
    })
    return Object.fromEntries(Object.entries(pids).map(([name, all]) => [name, usageOf(all)]))
  }

  async #untilServed(): Promise<void> {
    for (const server of [this.home, this.other]) {
      await server.ready()
      const command = ['exec', 'streams', '-c', 'main', '--', 'true']
      await until(`${server.name} runs commands`, () =>
        server.kubectl(command).then(
          () => true,
          () => false,
        ),
      )
    }
  }
}

function accessOf({ name, host, kubeconfig, directory }: Server, index: number): Round['servers'][number] {
  const { users } = parse(readFileSync(kubeconfig, 'utf8'))
  const [cert, key] = ['certificate', 'key'].map((part) => atob(users[0].user[`client-${part}-data`]))
  const kubectl = host.command(['kubectl', '--kubeconfig', kubeconfig, '--cache-dir', join(directory, 'kubectl-cache')])
  return { name, endpoint: { host: `51.10.0.${index + 1}`, port, cert: cert!, key: key! }, kubectl }
}
