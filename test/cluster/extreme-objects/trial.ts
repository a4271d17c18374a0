import { join } from 'node:path'
import { volumeCrd } from '../../../agent/feature/data/volumes/control/crd.ts'
import { crds as snapshotCrds } from '../../../agent/feature/data/volumes/snapshot/definitions.ts'
import { gatewayCrds } from '../../../agent/feature/network/ingress/gateway/crds.ts'
import type { Overview } from '../../../agent/feature/network/ingress/shared/overview.ts'
import { traefikClass, traefikCrds } from '../../../agent/feature/network/ingress/traefik/crds.ts'
import { crds as upgradeCrds } from '../../../agent/feature/operations/upgrade/model/crd.ts'
import type { CustomResourceDefinition } from '../../../api/schema/generated/types/apiextensions-v1.ts'
import { until } from '../../lab/until.ts'
import type { CappedNode } from './capped-node.ts'
import { type Case, casesOf, settingsCasesOf } from './cases.ts'
import { samples } from './samples.ts'

const crdPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
/** The kinds whose status says whether they work. */
const reporting =
  /^(SiteDeployment|SiteStack|HelmChart|IPAddressPool|BGP.*|BFDProfile|Community|Gateway|(HTTP|GRPC|TLS)Route)$/
/** What JavaScript says of a type or size that the code did not expect. */
const programError =
  /TypeError|ReferenceError|RangeError|is not a function|is not an object|is not iterable|call stack size|No default value/

/** Gives a node the objects of one seed after another, and collects what it did wrong. */
export class Trial {
  readonly failures: string[] = []
  readonly counts = { stored: 0, refused: 0 }
  #crds: CustomResourceDefinition[] = []

  constructor(private readonly node: CappedNode) {}

  async prepare(): Promise<void> {
    const { server, request } = this.node
    // No container starts, and no workload multiplies: other tests cover the limit of pending pods.
    await request('PATCH', '/api/v1/nodes/s1', { spec: { unschedulable: true } })
    await request('POST', '/api/v1/namespaces/default/resourcequotas', {
      metadata: { name: 'pods' },
      spec: { hard: { pods: '20' } },
    })
    await request('POST', '/apis/networking.k8s.io/v1/ingressclasses', traefikClass)
    for (const crd of [...gatewayCrds(), ...traefikCrds(), ...snapshotCrds, volumeCrd, ...upgradeCrds])
      if (crd.spec.names.kind in samples) await request('POST', crdPath, crd)
    await server.ask('bgp', 'enable')
    this.#crds = JSON.parse((await request('GET', crdPath)).text).items
    for (const { spec } of this.#crds)
      if (!samples[spec.names.kind]) this.failures.push(`${spec.names.kind} has no sample`)
    for (const { kind, collection, object } of casesOf(this.#crds).filter(({ kind }) => kind !== 'Upgrade')) {
      await until(`${kind} is served`, async () => (await request('GET', collection)).status === 200)
      const { status, text } = await request('POST', collection, object)
      if (status !== 201) this.failures.push(`the sample ${kind} is refused: ${text}`)
    }
  }

  async run(seed: number): Promise<void> {
    const stored: (Case & { path: string })[] = []
    for (const one of [...casesOf(this.#crds, seed), ...settingsCasesOf(seed)]) {
      const isStored = (await this.#request('POST', one.collection, one.object)).status === 201
      if (isStored) stored.push({ ...one, path: `${one.collection}/${one.name}` })
      this.counts[isStored ? 'stored' : 'refused']++
    }
    for (const { kind, path } of stored)
      if (reporting.test(kind)) await this.#until(`${path} works or says why not`, () => this.#hasVerdict(path))
    await this.#until(`the proxy has the routes of seed ${seed}`, () => this.#areListed(stored))
    for (const { path, status } of stored) if (status) await this.#request('PATCH', `${path}/status`, { status })
    await this.#request('GET', '/metrics')
    const status = await this.node.server.status()
    if (!status?.ready) this.failures.push(`the node is not ready after seed ${seed}`)
    this.#search('skein status', JSON.stringify(status ?? {}))
    for (const { kind, path } of stored) {
      // Its Job could not uninstall anything on a cordoned node.
      if (kind === 'HelmChart')
        await this.#request('PATCH', path, { metadata: { annotations: { 'helmcharts.helm.cattle.io/unmanaged': '' } } })
      // The API protects a Volume until its data is purged.
      if (kind === 'Volume') await this.#request('PATCH', path, { status: { purged: true } })
      await this.#request('DELETE', path)
    }
    for (const { path } of stored)
      await this.#until(`${path} is deleted`, async () => (await this.#request('GET', path)).status === 404)
  }

  async searchLog(): Promise<void> {
    const log = await Bun.file(join(this.node.server.directory, 'agent.log')).text()
    for (const line of log.split('\n')) this.#search('the log', line)
  }

  async #hasVerdict(path: string): Promise<boolean> {
    const { spec, status } = JSON.parse((await this.#request('GET', path)).text)
    // It belongs to another controller.
    if (path.includes('/gateway.') && (spec.gatewayClassName ?? spec.parentRefs?.[0]?.name) !== 'base') return true
    const conditions: Record<string, string>[] = (status?.parents?.[0] ?? status)?.conditions ?? []
    return conditions.some(({ status, message }) => status === 'True' || message)
  }

  async #areListed(stored: Case[]): Promise<boolean> {
    const { server } = this.node
    const { stdout } = await server.skein(['ingress', 'list', '--output', 'json', '--data-dir', server.dataDirectory])
    const rows: Overview[] = JSON.parse(stdout || '[]')
    return stored
      .filter(({ kind }) => kind === 'Ingress' || kind === 'IngressRoute')
      .every(({ kind, name }) =>
        rows.some(
          (row) =>
            row.kind === kind && row.name === `default/${name}` && row.addresses.length + row.problems.length > 0,
        ),
      )
  }

  async #request(method: string, path: string, body?: object): ReturnType<CappedNode['request']> {
    const response = await this.node.request(method, path, body)
    if (response.status >= 500)
      this.failures.push(`${method} ${path}: ${response.status} ${response.text.slice(0, 300)}`)
    else this.#search(path, response.text)
    return response
  }

  #search(place: string, text: string): void {
    const at = text.search(programError)
    if (at >= 0) this.failures.push(`${place}: ${text.slice(Math.max(0, at - 200), at + 200)}`)
  }

  #until(what: string, holds: () => Promise<boolean>): Promise<void> {
    return until(what, holds).catch(async ({ message }: Error) => {
      throw new Error([message, ...new Set(this.failures), await this.node.server.logTail()].join('\n'))
    })
  }
}

/** Returns the failures. */
export async function failuresOf(node: CappedNode, seeds: number[]): Promise<string[]> {
  const trial = new Trial(node)
  await trial.prepare()
  for (const seed of seeds) await trial.run(seed)
  await trial.searchLog()
  return trial.failures
}
