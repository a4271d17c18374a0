import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import {
  clusterrolebindings,
  customresourcedefinitions,
  deployments,
} from '../../../../../api/schema/generated/resources.ts'
import type { Deployment } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { ClusterRoleBinding } from '../../../../../api/schema/generated/types/rbac-v1.ts'
import type { ControlContext, Runnable } from '../../../../control/controller-runtime/context.ts'
import { Controller, type ControllerDefinition } from '../../../../control/controller-runtime/controller.ts'
import { nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { poolNamespaces } from './kinds.ts'

/** What the cluster has of MetalLB. */
export interface Installation {
  isServed(ref: ResourceRef): boolean
  /** MetalLB's own controller. */
  installed?: Deployment
}

interface Duties<Duty> {
  name: string
  /** The controller is replaced whenever this value changes. */
  dutyOf(installation: Installation): Duty
  define(duty: Duty): Promise<ControllerDefinition>
}

/** By the labels of MetalLB's manifests, and of its charts. */
function isMetalLbController({ metadata }: KubernetesObject): boolean {
  const labels = metadata?.labels ?? {}
  return (
    [labels.app, labels['app.kubernetes.io/name']].includes('metallb') &&
    [labels.component, labels['app.kubernetes.io/component']].includes('controller')
  )
}

/** MetalLB's controller, if an administrator has installed it. Any tenant can give a Deployment its labels. */
export function installedMetalLb(
  all: readonly Deployment[],
  bindings: readonly Pick<ClusterRoleBinding, 'metadata' | 'subjects'>[],
): Deployment | undefined {
  return all.filter(isMetalLbController).find((deployment) => {
    const namespace = namespaceOf(deployment)
    const name = deployment.spec?.template.spec?.serviceAccountName
    const bound = bindings.flatMap(({ subjects }) => subjects ?? [])
    return poolNamespaces.includes(namespace) || bound.some((one) => one.namespace === namespace && one.name === name)
  })
}

/** Runs the controller that fits MetalLB's CRDs in the cluster, and whether MetalLB itself is installed. */
export class DutySwitch<Duty> implements Runnable {
  readonly name: string
  readonly #duties: Duties<Duty>
  readonly #context: ControlContext
  #duty: Duty | undefined
  #controller: Controller | undefined
  #changing = Promise.resolve()
  #isStopped = false

  constructor(context: ControlContext, duties: Duties<Duty>) {
    this.name = duties.name
    this.#duties = duties
    this.#context = context
  }

  async start(): Promise<void> {
    const { informers } = this.#context
    const followed = [
      informers.of(customresourcedefinitions),
      informers.of(deployments),
      informers.of(clusterrolebindings),
    ]
    await Promise.all(followed.map((informer) => informer.synced()))
    const changed = (...objects: KubernetesObject[]) => {
      if (objects.some((object) => isMetalLbController(object) || nameOf(object).includes('metallb'))) this.#look()
    }
    for (const informer of followed) informer.addHandler({ added: changed, updated: changed, deleted: changed })
    this.#look()
    await this.#changing
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#changing
    await this.#controller?.stop()
  }

  #look(): void {
    const { informers } = this.#context
    const established = (resource: string) => {
      const crd = informers.of(customresourcedefinitions).get(`${resource}.metallb.io`)
      return crd?.status?.conditions?.some(({ type, status }) => type === 'Established' && status === 'True')
        ? crd
        : undefined
    }
    const candidates = established('bgppeers') ? informers.of(deployments).list() : []
    const duty = this.#duties.dutyOf({
      installed: installedMetalLb(candidates, informers.of(clusterrolebindings).list()),
      isServed: ({ resource, version }) =>
        established(resource)?.spec.versions.some(({ name, served }) => served && name === version) ?? false,
    })
    if (Bun.deepEquals(duty, this.#duty)) return
    this.#duty = duty
    this.#changing = this.#changing.then(() => this.#run(duty))
  }

  async #run(duty: Duty): Promise<void> {
    await this.#controller?.stop()
    const definition = await this.#duties.define(duty)
    if (this.#isStopped) return
    this.#controller = new Controller(this.#context, definition)
    // Not awaited: it rejects when the leader's informers stop, and never resolves if a kind is deleted in the
    // meantime.
    this.#controller.start().catch(() => {})
  }
}
