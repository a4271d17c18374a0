import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { boundSiteOf, siteLabel } from '../../../../api/object/site.ts'
import {
  clusterroles,
  namespaces,
  pods,
  rolebindings,
  secrets,
  statefulsets,
} from '../../../../api/schema/generated/resources.ts'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../../control/controller-runtime/context.ts'
import type { Writer } from '../../../control/controller-runtime/writer.ts'
import {
  controllerReference,
  isControlledBy,
  isDeleting,
  keyFor,
  keyOf,
  nameOf,
  withMetadata,
} from '../../../control/object/meta.ts'
import {
  accountName,
  type HelmChart,
  type HelmChartSpec,
  helmCharts,
  readyConditionOf,
  stackChartAnnotations,
} from '../../applications/helm/index.ts'
import { withAdvice } from './helm-advice.ts'
import { stopProgress } from './rollout.ts'
import type { SiteProgress } from './shared/kind.ts'
import { controlNamespace, crdRole, StackError, stackLabel, stackOf } from './shared/stack.ts'
import { fitName } from './stack-render.ts'
import { blocksUpdate, resumed, stopped, workloadKinds } from './stack-workloads.ts'

const versionAnnotation = 'skein.local/site-stack-version'
/** Removed once the version has been ready. */
const startedAnnotation = 'skein.local/site-stack-started'
const bindingName = 'skein:site-stack'

export interface SiteVersion {
  digest: string
  spec: HelmChartSpec
  /** The originals, by the name of their copy. */
  secrets: Map<string, Secret>
}

/** Reads and changes one site of a stack, during one reconcile. */
export class StackSite {
  readonly #chartName: string

  constructor(
    private readonly context: ControlContext,
    private readonly writer: Writer,
    private readonly stack: string,
    readonly site: string,
    readonly namespace: string,
  ) {
    this.#chartName = fitName(namespace, 53)
  }

  get #chart(): HelmChart | undefined {
    return this.#get(helmCharts, controlNamespace(this.stack), this.#chartName)
  }

  /** When the site got a version that has not been ready yet. */
  get startedMs(): number | undefined {
    return Date.parse(this.#chart?.metadata.annotations?.[startedAnnotation] ?? '') || undefined
  }

  /** The HelmChart of an earlier installation must go first, because its status says that the release exists. */
  get isClearing(): boolean {
    const [chart, namespace] = [this.#chart, this.#get(namespaces, '', this.namespace)]
    if (namespace && isDeleting(namespace)) return true
    return chart !== undefined && (isDeleting(chart) || !namespace || !isControlledBy(chart, namespace))
  }

  has({ digest, secrets: copies }: SiteVersion): boolean {
    const hasCopies = copies.keys().every((name) => this.#get(secrets, this.namespace, name))
    return !this.isClearing && hasCopies && this.#chart?.metadata.annotations?.[versionAnnotation] === digest
  }

  /** Of the version that the site has. */
  health(): Pick<SiteProgress, 'phase' | 'message'> {
    const chart = this.#chart
    const isObserved = chart && chart.status?.observedGeneration === chart.metadata.generation
    const { reason, message } = (isObserved && readyConditionOf(chart)) || {}
    const retry = `kubectl -n ${controlNamespace(this.stack)} delete job ${chart?.status?.jobName}`
    if (reason === 'Failed') return { phase: 'Failed', message: message && withAdvice(message, this.stack, retry) }
    if (reason !== 'Deployed') return { phase: 'Updating', message: 'Helm has not finished' }
    for (const { ref, isReady } of workloadKinds) {
      const unready = this.#list(ref).find((one) => !isReady(one))
      if (unready) return { phase: 'Updating', message: `${ref.kind} ${nameOf(unready)} is not ready` }
    }
    return { phase: 'Ready' }
  }

  /** The HelmChart is written last, so an interrupted installation is repeated. */
  async install(version: SiteVersion): Promise<void> {
    const { namespace, stack, site } = this
    const labels = { [stackLabel]: stack }
    const owner =
      this.#get(namespaces, '', namespace) ??
      (await this.writer.create(namespaces, {
        metadata: { name: namespace, labels: { ...labels, [siteLabel]: site } },
      }))
    if (stackOf(owner) !== stack || boundSiteOf(owner) !== site)
      throw new StackError(
        `the namespace ${namespace} belongs to something else: give it or a new namespace the labels ${stackLabel}=${stack} and ${siteLabel}=${site}`,
      )
    for (const [name, { type, data }] of version.secrets)
      await this.#put(secrets, { metadata: { namespace, name, labels }, type, data })
    await this.#bind(bindingName, 'admin')
    await this.#bindCrdRole()
    await this.#changeWorkloads(resumed)
    const annotations = {
      ...stackChartAnnotations(stack),
      [versionAnnotation]: version.digest,
      [startedAnnotation]: new Date(this.context.clock.nowMs()).toISOString(),
    }
    const ownerReferences = [controllerReference(namespaces, owner)]
    await this.#put(helmCharts, {
      apiVersion: 'helm.cattle.io/v1',
      kind: 'HelmChart',
      metadata: { namespace: controlNamespace(stack), name: this.#chartName, labels, annotations, ownerReferences },
      spec: { ...version.spec, targetNamespace: namespace, forceConflicts: true },
    })
  }

  /** Records that an update has succeeded, or removes the pods of an earlier version that block it. */
  async followUpdate(): Promise<void> {
    const { startedMs, writer } = this
    if (startedMs === undefined) return
    // The CRDs may have been approved after Helm first failed.
    await this.#bindCrdRole()
    if (this.health().phase === 'Ready') {
      const { [startedAnnotation]: _, ...annotations } = this.#chart!.metadata.annotations!
      await writer.update(helmCharts, withMetadata(this.#chart!, { annotations }))
      return
    }
    const earlier = this.#list(pods).filter(({ metadata }) => Date.parse(metadata!.creationTimestamp!) < startedMs)
    for (const pod of earlier)
      if (this.#list(statefulsets).some((set) => blocksUpdate(set, pod))) await writer.delete(pods, pod)
  }

  /** The release stays installed: a database is useless without the password that its chart generated. */
  async stop(): Promise<void> {
    if (this.#chart && !isDeleting(this.#chart)) await this.writer.delete(helmCharts, this.#chart)
    for (const name of [bindingName, crdRole(this.stack)]) {
      const binding = this.#get(rolebindings, this.namespace, name)
      if (binding) await this.writer.delete(rolebindings, binding)
    }
    await this.#changeWorkloads(stopped)
  }

  stopProgress(): SiteProgress {
    return stopProgress(this.site, this.namespace, this.#list(pods))
  }

  async #bindCrdRole(): Promise<void> {
    const name = crdRole(this.stack)
    if (stackOf(this.#get(clusterroles, '', name)) === this.stack && !this.#get(rolebindings, this.namespace, name))
      await this.#bind(name, name)
  }

  async #bind(name: string, role: string): Promise<void> {
    const { namespace, stack } = this
    await this.#put(rolebindings, {
      metadata: { namespace, name, labels: { [stackLabel]: stack } },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role },
      subjects: [{ kind: 'ServiceAccount', namespace: controlNamespace(stack), name: accountName(this.#chartName) }],
    })
  }

  async #changeWorkloads(change: typeof stopped): Promise<void> {
    for (const kind of workloadKinds)
      for (const next of this.#list(kind.ref).flatMap((one) => change(kind, one) ?? []))
        await this.writer.update(kind.ref, next)
  }

  async #put<T extends KubernetesObject>(ref: ResourceRef<T>, wanted: T): Promise<T> {
    const stored = this.context.informers.of(ref).get(keyOf(wanted))
    if (!stored) return this.writer.create(ref, wanted)
    if (stackOf(stored) !== this.stack)
      throw new StackError(
        `another ${ref.kind} is named ${keyOf(wanted)}: to have it replaced, label it ${stackLabel}=${this.stack}`,
      )
    return this.writer.update(ref, { ...stored, ...wanted, metadata: { ...stored.metadata, ...wanted.metadata } })
  }

  #get<T extends KubernetesObject>(ref: ResourceRef<T>, namespace: string, name: string): T | undefined {
    return this.context.informers.of(ref).get(keyFor(namespace, name))
  }

  #list<T extends KubernetesObject>(ref: ResourceRef<T>): readonly T[] {
    return this.context.informers.of(ref).list(this.namespace)
  }
}
