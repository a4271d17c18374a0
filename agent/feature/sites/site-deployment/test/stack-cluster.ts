import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { siteLabel } from '../../../../../api/object/site.ts'
import { sites } from '../../../../../api/object/site-kind.ts'
import { customresourcedefinitions, secrets } from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext, ControllerFactory } from '../../../../control/controller-runtime/context.ts'
import { crdInstaller } from '../../../../control/controller-runtime/crd-installer.ts'
import { SimulatedCluster, type SimulationOptions } from '../../../../control/test/cluster.ts'
import { addNodes, type Fate, fakeNode } from '../../../../control/test/fake-worker.ts'
import { controllers as helmControllers } from '../../../applications/helm/controllers.ts'
import { helmCrds } from '../../../applications/helm/settings.ts'
import { helmNodeLabel } from '../../../applications/helm/shared/kind.ts'
import { siteCrd } from '../../sites/crd.ts'
import { admissionPlugins } from '../admission.ts'
import { controllers } from '../controllers.ts'
// Virtual time does not wait for admission to load these.
import '../release/change-checks.ts'
import '../release/helm-writes.ts'
import { siteStackCrds } from '../settings.ts'
import type { SiteDeploymentStatus } from '../shared/kind.ts'
import { type SiteStackSpec, siteStacks } from '../shared/stack.ts'

/** The SiteStack `shop` in simulated sites of one node each. As with edge nodes, only a node elsewhere can run Helm. */
export class StackCluster {
  private constructor(readonly cluster: SimulatedCluster) {}

  static async start(
    names: string[],
    options: SimulationOptions,
    more: Partial<ControlContext> = {},
  ): Promise<StackCluster> {
    const featureControllers = [crdInstaller([siteStackCrds, helmCrds]), ...helmControllers, ...controllers].map(
      (factory): ControllerFactory =>
        (context) =>
          factory({ ...context, ...more }),
    )
    const seen = new Set<string | undefined>()
    const fateOf = (pod: Pod): Fate => {
      const fate = options.fateOf?.(pod) ?? 'run'
      if (fate !== 'succeed' || pod.spec!.containers[0]!.name !== 'helm') return fate
      // Its Job may be deleted meanwhile.
      if (!seen.has(pod.metadata!.uid)) t.finishHelm(pod).catch(() => {})
      seen.add(pod.metadata!.uid)
      return 'pend'
    }
    const t: StackCluster = new StackCluster(
      await SimulatedCluster.start({ ...options, fateOf, nodes: 0, featureControllers }),
    )
    for (const plugin of admissionPlugins(t.cluster.api.registry)) t.cluster.api.registry.admission.add(plugin)
    await t.of(customresourcedefinitions).create(siteCrd)
    await t.until(async () => (await t.of(sites).list()) && t.of(siteStacks).list())
    await t.#addNode('office', { [helmNodeLabel]: 'true' })
    for (const name of names) {
      await t.#addNode(name, { [siteLabel]: name })
      await t.of(sites).create({ apiVersion: 'skein.local/v1', kind: 'Site', metadata: { name } })
    }
    return t
  }

  of<T extends KubernetesObject>(ref: ResourceRef<T>, namespace?: string) {
    return this.cluster.client.resource(ref, namespace)
  }

  /** Records a release with these objects as Helm does, and lets Helm's pod succeed. */
  async finishHelm(pod: Pod, objects: object[] = []): Promise<void> {
    const inputs = await this.of(secrets, pod.metadata!.namespace).get(pod.spec!.volumes![0]!.secret!.secretName!)
    const { namespace, hash } = JSON.parse(atob(inputs.data!['request.json']!))
    await this.recordRelease(namespace, hash, objects)
    await this.cluster.workers.finish(pod, 'Succeeded')
  }

  async recordRelease(namespace: string, hash: string, objects: object[] = []): Promise<void> {
    const manifest = objects.map((body) => JSON.stringify(body)).join('\n---\n')
    const release = btoa(Buffer.from(Bun.gzipSync(JSON.stringify({ manifest }))).toString('base64'))
    const labels = { owner: 'helm', name: 'shop', status: 'deployed', 'skein.local/helm-inputs': hash }
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'release', labels }, data: { release } }
    await this.of(secrets, namespace).patch('release', secret, { type: 'apply', fieldManager: 'helm' })
  }

  async create(spec: SiteStackSpec, annotations = {}): Promise<void> {
    await this.of(siteStacks).create({
      apiVersion: 'skein.local/v1',
      kind: 'SiteStack',
      metadata: { name: 'shop', annotations },
      spec,
    })
  }

  async change(spec: object): Promise<void> {
    await this.of(siteStacks).patch('shop', { spec }, { type: 'merge' })
  }

  async until(holds: () => Promise<unknown>): Promise<void> {
    for (let tries = 0; !(await holds().catch(() => false)); tries++) {
      if (tries > 800) throw new Error(`never true: ${holds} ${JSON.stringify(await this.status())}`)
      await new Promise((resolve) => setTimeout(resolve, 250))
    }
  }

  /** Undefined until the controller has seen the last change. */
  async status(): Promise<SiteDeploymentStatus | undefined> {
    const { metadata, status } = await this.of(siteStacks).get('shop')
    return status?.observedGeneration === metadata.generation ? status : undefined
  }

  /** Waits for the sites' phases, separated by spaces. Returns the rollout's message. */
  async untilSites(phases: string): Promise<string> {
    await this.until(async () => (await this.status())?.sites.map(({ phase }) => phase).join(' ') === phases)
    return (await this.status())!.message
  }

  #addNode(name: string, labels: Record<string, string>): Promise<void> {
    const node = fakeNode(name)
    Object.assign(node.metadata!.labels!, labels)
    return addNodes(this.cluster.client, [node])
  }
}
