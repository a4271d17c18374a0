import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { siteLabel } from '../../../../../api/object/site.ts'
import { sites } from '../../../../../api/object/site-kind.ts'
import { customresourcedefinitions } from '../../../../../api/schema/generated/resources.ts'
import type { ControlContext, ControllerFactory } from '../../../../control/controller-runtime/context.ts'
import { crdInstaller } from '../../../../control/controller-runtime/crd-installer.ts'
import { SimulatedCluster, type SimulationOptions } from '../../../../control/test/cluster.ts'
import { addNodes, fakeNode } from '../../../../control/test/fake-worker.ts'
import { controllers as helmControllers } from '../../../applications/helm/controllers.ts'
import { helmCrds } from '../../../applications/helm/settings.ts'
import { helmNodeLabel } from '../../../applications/helm/shared/kind.ts'
import { siteCrd } from '../../sites/crd.ts'
import { admissionPlugins } from '../admission.ts'
import { controllers } from '../controllers.ts'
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
    const t = new StackCluster(await SimulatedCluster.start({ ...options, nodes: 0, featureControllers }))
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
