import { join } from 'node:path'
import { registryNumber, serveImages } from '../conformance/registry.ts'
import type { TestReport } from '../conformance/report.ts'
import { runTests, type TestChoice } from '../conformance/run.ts'
import { Lab } from '../lab/lab.ts'
import type { RealServer } from '../lab/real-server.ts'
import { until } from '../lab/until.ts'

/** Two real hosts and a witness in the site `shop`. They pull the images of Kubernetes' tests from a registry beside them. */
export class TestedHosts {
  readonly servers: RealServer[] = []
  readonly #processes: Bun.Subprocess[] = []

  private constructor(private readonly lab: Lab) {}

  /** @param services Debian packages for both hosts */
  static async open(name: string, services?: string[]): Promise<TestedHosts> {
    const hosts = new TestedHosts(await Lab.forTest(name))
    try {
      await hosts.#start(services)
      return hosts
    } catch (error) {
      await hosts.close()
      throw error
    }
  }

  async #start(services?: string[]): Promise<void> {
    const segment = await this.lab.segment()
    const { router } = await segment.network('shop', 1, 'plain')
    const mirror = { endpoint: [`http://51.10.0.${registryNumber}:5000`] }
    const registries = JSON.stringify({ mirrors: { 'registry.k8s.io': mirror, 'docker.io': mirror } })
    for (const number of [1, 2])
      this.servers.push(
        await this.lab.realServer(`s${number}`, router, 1, number + 1, {
          flags: ['--dht', 'none', '--site', 'shop'],
          services,
          memoryMb: 3072,
          prepare: async (server) =>
            void (await Bun.write(join(server.configDirectory, 'registries.yaml'), registries)),
        }),
      )
    const [first, second] = this.servers as [RealServer, RealServer]
    const { host } = await segment.publicHost('registry', registryNumber)
    this.#processes.push(await serveImages(host, join(first.directory, 'registry')))
    const witness = [first.executable, 'witness', 'start', '--directory', join(first.directory, 'witness')]
    this.#processes.push(Bun.spawn(router.command(witness), { stdout: 'ignore', stderr: 'ignore' }))
    await Promise.all([first.up(), second.boot()])
    await second.start(['--join', await first.token()])
    await this.until('the witness is set', () => first.ask('witness', 'set', '192.168.1.1'))
  }

  async apply(...items: object[]): Promise<void> {
    const file = join(this.servers[0]!.directory, 'manifest.json')
    await Bun.write(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
    await this.servers[0]!.kubectl(['apply', '-f', file])
  }

  /** A check that throws counts as false. */
  until(what: string, holds: () => Promise<unknown>): Promise<void> {
    const check = () => Bun.sleep(3000).then(holds)
    return until(what, () => check().then(Boolean, () => false), 900_000)
  }

  run(choice: TestChoice, flags: string[]): Promise<TestReport> {
    const [{ host, kubeconfig }] = this.servers as [RealServer]
    return runTests({ host, kubeconfig, nodes: this.servers.length, flags }, choice)
  }

  async close(): Promise<void> {
    for (const child of this.#processes) child.kill()
    await Promise.all(this.#processes.map(({ exited }) => exited))
    await this.lab.close()
  }
}
