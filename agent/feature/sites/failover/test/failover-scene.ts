import { defaultTolerations } from '../../../../../api/admission/default-tolerations.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import { autonomyLabel, silentNeighboursAnnotation, siteLabel, verdictOf } from '../../../../../api/object/site.ts'
import { type Site, type SiteSpec, sites } from '../../../../../api/object/site-kind.ts'
import {
  configmaps,
  customresourcedefinitions,
  deployments,
  namespaces,
  nodes,
  pods,
} from '../../../../../api/schema/generated/resources.ts'
import type { Pod, PodSpec } from '../../../../../api/schema/generated/types/core-v1.ts'
import { silentLogger as log } from '../../../../../mesh/logger/logger.ts'
import {
  type BranchScope,
  branchNodeControllers,
  branchVerdictsWritten,
} from '../../../../control/controller/node/branch-controllers.ts'
import { failoverConfigMap } from '../../../../control/controller/node/failover-settings.ts'
import type { ControlContext } from '../../../../control/controller-runtime/context.ts'
import { Controller } from '../../../../control/controller-runtime/controller.ts'
import { Informers } from '../../../../control/controller-runtime/informers.ts'
import { isDeleting, nameOf } from '../../../../control/object/meta.ts'
import { isActive } from '../../../../control/object/pod.ts'
import { SimulatedCluster } from '../../../../control/test/cluster.ts'
import { addNodes, fakeNode } from '../../../../control/test/fake-worker.ts'
import { VirtualTime } from '../../../../control/test/virtual-time.ts'
import { givenUpPodsOf } from '../../../../network/address/given-up-pods.ts'

const names = ['office-1', 'shop-1', 'shop-2', 'kiosk-1']
const appOf = (pod: Pod): string => pod.metadata!.labels!.app!

/** Four nodes that are named after their sites, and the namespaces `default` and `autonomous`, in virtual time. */
export class FailoverScene {
  readonly #evicted = new Set<string>()
  readonly #running: { stop(): unknown }[] = []

  private constructor(
    readonly cluster: SimulatedCluster,
    readonly time: VirtualTime,
  ) {
    const informer = createInformer(cluster.client, pods, { log })
    informer.addHandler({ updated: (_, pod) => isDeleting(pod) && this.#evicted.add(appOf(pod)) })
    this.#running.push(informer)
  }

  static async start(settings?: Record<string, string>): Promise<FailoverScene> {
    const time = new VirtualTime(1)
    let scene: FailoverScene | undefined
    const heardMs = new Map<string, number>()
    const heard = () => {
      for (const name of names) if (!scene?.cluster.workers.dead.has(name)) heardMs.set(name, time.monotonicMs())
      return heardMs
    }
    scene = new FailoverScene(await SimulatedCluster.start({ nodes: 0, clock: time, heard }), time)
    const { client, api } = scene.cluster
    api.registry.admission.add(defaultTolerations)
    await addNodes(
      client,
      names.map((name) => ({ ...fakeNode(name), metadata: { name, labels: { [siteLabel]: name.split('-')[0]! } } })),
    )
    await client.resource(namespaces).create({ metadata: { name: 'autonomous', labels: { [autonomyLabel]: 'site' } } })
    if (settings) await scene.configure(settings)
    return scene
  }

  async stop(): Promise<void> {
    for (const one of this.#running) await one.stop()
    await this.cluster.stop()
    this.time.restore()
  }

  pass(seconds: number): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, seconds * 1000))
  }

  async configure(data: Record<string, string>): Promise<void> {
    await this.cluster.client
      .resource(configmaps, 'kube-system')
      .create({ metadata: { name: failoverConfigMap }, data })
  }

  /** One replica, which starts on the given node but is not tied to it. */
  async deploy(namespace: string, app: string, node: string, spec: Partial<PodSpec> = {}): Promise<void> {
    for (const name of names) await this.#patch(name, { spec: { unschedulable: name !== node } })
    await this.pass(1)
    const template = { metadata: { labels: { app } }, spec: { containers: [{ name: 'main', image: 'a' }], ...spec } }
    await this.cluster.client.resource(deployments, namespace).create({
      metadata: { name: app },
      spec: { selector: { matchLabels: { app } }, strategy: { type: 'Recreate' }, template },
    })
    await this.pass(2)
    for (const name of names) await this.#patch(name, { spec: { unschedulable: false } })
  }

  silence(...silent: string[]): void {
    for (const name of silent) this.cluster.workers.dead.add(name)
  }

  report(reporter: string, ...silent: string[]): Promise<void> {
    return this.#patch(reporter, { metadata: { annotations: { [silentNeighboursAnnotation]: silent.join() || null } } })
  }

  /** Resolves 2 s after the neighbour's report. */
  async kill(name: string, neighbour: string): Promise<void> {
    this.silence(name)
    await this.pass(10)
    await this.report(neighbour, name)
    await this.pass(2)
  }

  /** Installs a minimal CRD first. Returns a function that reads the Site. */
  async createSite(name: string, spec: SiteSpec): Promise<() => Promise<Site>> {
    const { client } = this.cluster
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
    const versions = [{ name: 'v1', served: true, storage: true, schema }]
    await client.resource(customresourcedefinitions).create({
      metadata: { name: 'sites.skein.local' },
      spec: { group: sites.group, scope: 'Cluster', names: { plural: 'sites', kind: 'Site' }, versions },
    })
    const create = async () =>
      client.resource(sites).create({ apiVersion: 'skein.local/v1', kind: 'Site', metadata: { name }, spec })
    await this.cluster.until('Sites are served', () => create().then(Boolean, () => false))
    return () => client.resource(sites).get(name)
  }

  /** Replaces the leader's controllers with the node controllers of a branch. */
  async becomeBranch(scope: BranchScope): Promise<void> {
    const { client, control } = this.cluster
    await control.stop()
    const informers = new Informers(client, log, Math.random)
    const context: ControlContext = {
      client,
      informers,
      log,
      clock: this.time,
      random: Math.random,
      events: { record() {} },
      heard: () => new Map(),
    }
    const controllers = branchNodeControllers(context, scope).map((definition) => new Controller(context, definition))
    this.#running.push(informers, ...controllers)
    await Promise.all(controllers.map((controller) => controller.start()))
    await branchVerdictsWritten(context, scope, new AbortController().signal)
  }

  async verdicts(): Promise<Record<string, unknown>> {
    const { items } = await this.cluster.client.resource(nodes).list()
    return Object.fromEntries(items.filter(verdictOf).map((node) => [nameOf(node), verdictOf(node)]))
  }

  /** How many addresses of given-up pods each Node lists. */
  async givenUp(): Promise<Record<string, unknown>> {
    const { items } = await this.cluster.client.resource(nodes).list()
    return Object.fromEntries(
      items.filter(givenUpPodsOf).map((node) => [nameOf(node), givenUpPodsOf(node)!.addresses.length]),
    )
  }

  /** The node of each Deployment's active pod. */
  async places(): Promise<Record<string, unknown>> {
    const { items } = await this.cluster.client.resource(pods).list()
    return Object.fromEntries(items.filter(isActive).map((pod) => [appOf(pod), pod.spec?.nodeName]))
  }

  /** The Deployments that have ever lost a pod. */
  evicted(): string[] {
    return [...this.#evicted].sort()
  }

  async #patch(name: string, patch: object): Promise<void> {
    await this.cluster.client.resource(nodes).patch(name, patch, { type: 'merge' })
  }
}
