import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
import { unpackRegistry } from '../fixtures/registry/registry.ts'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { built } from './programs.ts'
import { describeReport, readReport, type TestReport } from './report.ts'

const registry = '51.10.0.9:5000'

const rendezvousPort = 49737

/** `nat`: each server is behind a router of its own, and they meet at a rendezvous. */
export type Layout = 'network' | 'nat'

/** Which tests run, and how. */
export interface TestChoice {
  /** Their results are kept under this name until the next run. */
  name: string
  /** Regular expression of Go, over the tests' names. */
  focus: string
  /** The same, of those that are left out. */
  skip?: string
  /** Ginkgo's expression over the tests' labels. */
  labels?: string
  processes: number
}

/** Servers on which Kubernetes' own tests run. They pull the images from a registry beside them. */
export class TestedCluster {
  readonly #lab: Lab
  readonly #servers: Server[] = []
  #registry: Bun.Subprocess | undefined

  private constructor(lab: Lab) {
    this.#lab = lab
  }

  static async open(name: string, size: number, layout: Layout = 'network'): Promise<TestedCluster> {
    const cluster = new TestedCluster(await Lab.forTest(name))
    try {
      await cluster.#start(size, layout)
      return cluster
    } catch (error) {
      await cluster.close()
      throw error
    }
  }

  async #start(size: number, layout: Layout): Promise<void> {
    const equipment = { flags: ['--dht', 'none'], images: ['busybox'], hasHostname: true, prepare: nameRegistry }
    if (layout === 'nat') {
      await this.#lab.rendezvous('meet', 10, rendezvousPort)
      equipment.flags.push('--rendezvous', `51.10.0.10:${rendezvousPort}`)
    }
    for (let number = 1; number <= size; number++) {
      const name = `s${number}`
      if (layout === 'network') this.#servers.push(await this.#lab.publicServer(name, number, equipment))
      else this.#servers.push((await this.#lab.siteServer(name, number, 'plain', equipment)).server)
    }
    const { host } = await (await this.#lab.segment()).publicHost('registry', 9)
    this.#registry = await serveImages(host, join(this.#servers[0]!.directory, 'registry'))
    const [first, ...others] = this.#servers as [Server, ...Server[]]
    await first.up()
    await first.pack(others)
    await Promise.all(others.map((server) => server.start()))
    await Promise.all(this.#servers.map((server) => server.ready()))
    await first.kubectl(['wait', 'node', '--all', '--for=condition=Ready', '--timeout=150s'])
  }

  /** Runs tests from the first server, and prints how they ended. Throws with what was said when none ran. */
  async run({ name, focus, skip, labels = '', processes }: TestChoice): Promise<TestReport> {
    const [server] = this.#servers as [Server]
    const results = join(cacheDirectory('conformance'), 'results', name)
    rmSync(results, { recursive: true, force: true })
    mkdirSync(results, { recursive: true })
    const report = ['--junit-report=junit.xml', `--output-dir=${results}`, '--no-color', '--silence-skips']
    const choice = [`--focus=${focus}`, `--label-filter=${labels}`, `--procs=${processes}`, '--timeout=12h']
    if (skip) choice.push(`--skip=${skip}`)
    const tests = [built.tests, '--', `--kubeconfig=${server.kubeconfig}`, `--kubectl-path=${built.kubectl}`]
    const about = ['--provider=skeleton', `--num-nodes=${this.#servers.length}`, '--disable-log-dump']
    const begin = performance.now()
    const log = join(results, 'log')
    const child = Bun.spawn(server.host.command([built.ginkgo, ...report, ...choice, ...tests, ...about]), {
      ...{ stdin: 'ignore', stdout: Bun.file(log), stderr: Bun.file(log) },
    })
    await child.exited
    const read = readReport(
      await Bun.file(join(results, 'junit.xml'))
        .text()
        .catch(() => ''),
    )
    if (read.passed + read.failures.length === 0 && child.exitCode !== 0) {
      throw new Error(`no test ran:\n${readFileSync(log, 'utf8').split('\n').slice(-30).join('\n')}`)
    }
    console.log(`${describeReport(read, (performance.now() - begin) / 1000)}\nlog and junit.xml: ${results}`)
    return read
  }

  /** Kills the agent of one server after the other, and starts it again as systemd would, until the signal comes. */
  async killInTurns(everyMs: number, signal: AbortSignal): Promise<void> {
    for (let turn = 0; await setTimeout(everyMs, true, { signal }).catch(() => false); turn++) {
      const server = this.#servers[turn % this.#servers.length]!
      console.log(`${new Date().toISOString()}: ${server.name} is killed`)
      await server.end('SIGKILL')
      await server.start()
    }
  }

  get servers(): readonly Server[] {
    return this.#servers
  }

  async close(): Promise<void> {
    this.#registry?.kill()
    await this.#registry?.exited
    await this.#lab.close()
  }
}

/** As people do who have a registry of their own for images from elsewhere. */
async function nameRegistry({ dataDirectory }: Server): Promise<void> {
  for (const host of ['registry.k8s.io', 'docker.io']) {
    const folder = join(dataDirectory, 'worker/certs.d', host)
    await mkdir(folder, { recursive: true, mode: 0o700 })
    const capabilities = 'capabilities = ["pull", "resolve"]'
    await Bun.write(
      join(folder, 'hosts.toml'),
      `server = "http://${registry}"\n[host."http://${registry}"]\n${capabilities}\n`,
    )
  }
}

/** Serves the tests' images to all who ask; in a folder goes what it needs. */
async function serveImages(host: Host, directory: string): Promise<Bun.Subprocess> {
  const program = unpackRegistry(directory)
  const configuration = join(directory, 'config.yml')
  const storage = { filesystem: { rootdirectory: built.images }, maintenance: { readonly: { enabled: true } } }
  await Bun.write(
    configuration,
    JSON.stringify({ version: 0.1, log: { level: 'error' }, storage, http: { addr: registry } }),
  )
  const log = Bun.file(join(directory, 'log'))
  const child = Bun.spawn(host.command([program, 'serve', configuration]), {
    stdin: 'ignore',
    stdout: log,
    stderr: log,
  })
  await until('the registry answers', async () => {
    if (child.exitCode !== null) throw new Error(`the registry ended:\n${await log.text()}`)
    return (await host.run(['curl', '--silent', '--fail', `http://${registry}/v2/`])).exitCode === 0
  })
  return child
}
