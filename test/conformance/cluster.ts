import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { edgeTaint } from '../../api/object/edge-node.ts'
import type { Host } from '../lab/host.ts'
import { addIpv6, familyFlags, useOnlyIpv6 } from '../lab/ip-families.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { ipv6Registry, nameRegistry, registryNumber, serveImages } from './registry.ts'
import type { TestReport } from './report.ts'
import { runTests, type TestChoice } from './run.ts'

const rendezvousPort = 49737

/**
 * `nat`: each server is behind a router of its own, and they meet at a rendezvous. `dual`: a dual-stack cluster on one
 * network. `ipv6`: neither the cluster nor the servers have IPv4.
 */
export type Layout = 'network' | 'nat' | 'dual' | 'ipv6'

async function setFamilies(host: Host, number: number, layout: Layout): Promise<void> {
  if (layout === 'dual') await addIpv6(host, `2001:db8:10::${number}`, 'wan')
  if (layout === 'ipv6') await useOnlyIpv6(host, `2001:db8:10::${number}`, 'wan')
}

/** Servers on which Kubernetes' own tests run. They pull the images from a registry beside them. */
export class TestedCluster {
  readonly #lab: Lab
  readonly #servers: Server[] = []
  #registry: Bun.Subprocess | undefined
  #killed = 0

  private constructor(lab: Lab) {
    this.#lab = lab
  }

  /**
   * @param hasEdge The last server is an edge node, and gets every pod that the scheduler is free to place.
   * @param firstExecutable Runs on the first server in place of the built executable.
   */
  static async open(
    name: string,
    size: number,
    layout: Layout = 'network',
    hasEdge = false,
    firstExecutable?: string,
  ): Promise<TestedCluster> {
    const cluster = new TestedCluster(await Lab.forTest(name))
    try {
      await cluster.#start(size, layout, hasEdge, firstExecutable)
      return cluster
    } catch (error) {
      await cluster.close()
      throw error
    }
  }

  async #start(size: number, layout: Layout, hasEdge: boolean, firstExecutable?: string): Promise<void> {
    const registry = layout === 'ipv6' ? ipv6Registry : undefined
    const prepare = (server: Server) => nameRegistry(server.dataDirectory, registry)
    const equipment = { flags: ['--dht', 'none'], images: ['busybox'], hasHostname: true, prepare }
    if (layout === 'nat') {
      await this.#lab.rendezvous('meet', 10, rendezvousPort)
      equipment.flags.push('--rendezvous', `51.10.0.10:${rendezvousPort}`)
    }
    for (let number = 1; number <= size; number++) {
      const name = `s${number}`
      const own = { ...equipment, executable: number === 1 ? firstExecutable : undefined }
      if (layout !== 'nat') this.#servers.push(await this.#lab.publicServer(name, number, own))
      else this.#servers.push((await this.#lab.siteServer(name, number, 'plain', own)).server)
      await setFamilies(this.#servers.at(-1)!.host, number, layout)
    }
    const { host } = await (await this.#lab.segment()).publicHost('registry', registryNumber)
    await setFamilies(host, registryNumber, layout)
    this.#registry = await serveImages(host, join(this.#servers[0]!.directory, 'registry'), registry)
    const [first, ...others] = this.#servers as [Server, ...Server[]]
    await first.up(layout === 'dual' || layout === 'ipv6' ? familyFlags[layout] : [])
    const edge = hasEdge ? others.pop() : undefined
    if (!firstExecutable) await first.pack(others)
    await Promise.all(
      others.map(async (server) => server.start(firstExecutable ? ['--join', await first.token()] : [])),
    )
    await Promise.all(others.map((server) => server.ready()))
    await edge?.start(['--join', await first.token('--edge')])
    await edge?.ready()
    await first.kubectl(['wait', 'node', '--all', '--for=condition=Ready', '--timeout=150s'])
    if (!edge) return
    await first.kubectl(['taint', 'node', edge.name, `${edgeTaint.key}-`])
    for (const { name } of [first, ...others]) await first.kubectl(['taint', 'node', name, 'peer:PreferNoSchedule'])
  }

  /** From the first server. */
  run(choice: TestChoice, flags: string[] = []): Promise<TestReport> {
    const [{ host, kubeconfig }] = this.#servers as [Server]
    return runTests({ host, kubeconfig, nodes: this.#servers.length, flags }, choice)
  }

  /** Kills the agent of one server after the other, and starts it again as systemd would, until the signal comes. */
  async killInTurns(everyMs: number, signal: AbortSignal): Promise<void> {
    while (await setTimeout(everyMs, true, { signal }).catch(() => false)) {
      const server = this.#servers[this.#killed++ % this.#servers.length]!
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
