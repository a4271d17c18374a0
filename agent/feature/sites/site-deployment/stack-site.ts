import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { boundSiteOf, siteLabel } from '../../../../api/object/site.ts'
import {
  clusterroles,
  configmaps,
  jobs,
  namespaces,
  persistentvolumeclaims,
  pods,
  rolebindings,
  secrets,
  statefulsets,
} from '../../../../api/schema/generated/resources.ts'
import type { Namespace, Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../../control/controller-runtime/context.ts'
import type { Writer } from '../../../control/controller-runtime/writer.ts'
import { controllerReference, isControlledBy, isDeleting, keyFor, keyOf } from '../../../control/object/meta.ts'
import {
  accountName,
  type HelmChart,
  type HelmChartSpec,
  helmCharts,
  readyConditionOf,
  stackChartAnnotations,
} from '../../applications/helm/index.ts'
import { isInstalled, proposalName } from './cluster-objects/proposal.ts'
import { withAdvice } from './helm-advice.ts'
import { type Drift, noDrift } from './release/drift.ts'
import { failureOf, type Health, isOutdated, releaseHealth } from './release/health.ts'
import {
  annotate,
  annotationOf,
  finishedJobsAnnotation,
  knownClaimsAnnotation,
  restoredObjectsAnnotation,
  stoppedAtAnnotation,
} from './release/marks.ts'
import { finishedJobs, grownClaims, isLeftOver, knownClaims, restoredObjects } from './release/upkeep.ts'
import { blocksUpdate, resumed, stopped, workloadKinds } from './release/workloads.ts'
import { stopProgress } from './rollout.ts'
import type { SiteProgress } from './shared/kind.ts'
import { controlNamespace, crdRole, StackError, stackLabel, stackOf } from './shared/stack.ts'
import { fitName } from './stack-render.ts'

const versionAnnotation = 'skein.local/site-stack-version'
/** Removed once the version has been ready. */
const startedAnnotation = 'skein.local/site-stack-started'
/** Helm must run again, once the outdated Jobs are gone. */
const replacingAnnotation = 'skein.local/site-stack-replacing'
const bindingName = 'skein:site-stack'

export interface SiteVersion {
  digest: string
  spec: HelmChartSpec
  /** The originals, by the name of their copy. */
  secrets: Map<string, Secret>
}

/** Helm runs only when its inputs change, so each run gets a comment in the values. */
const withRun = (spec: HelmChartSpec, comment: string): HelmChartSpec => ({
  ...spec,
  valuesContent: `${spec.valuesContent}\n# ${comment}`,
})

/** Reads and changes one site of a stack, during one reconcile. */
export class StackSite {
  drift: Drift = noDrift
  readonly #chartName: string
  /** The informer does not show it yet. */
  #written: Namespace | undefined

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

  get stoppedMs(): number | undefined {
    return Date.parse(annotationOf(this.#get(namespaces, '', this.namespace), stoppedAtAnnotation) ?? '') || undefined
  }

  get isRunning(): boolean {
    return this.stoppedMs === undefined && this.#chart !== undefined && !isDeleting(this.#chart)
  }

  /** The HelmChart of an earlier installation must go first, because its status says that the release exists. */
  get isClearing(): boolean {
    const [chart, namespace] = [this.#chart, this.#get(namespaces, '', this.namespace)]
    if (namespace && isDeleting(namespace)) return true
    return chart !== undefined && (isDeleting(chart) || !namespace || !isControlledBy(chart, namespace))
  }

  /** Helm would take such a Job for the new one. */
  get isDeletingJob(): boolean {
    return this.#list(jobs).some((job) => isOutdated(job) && isDeleting(job))
  }

  has({ digest, secrets: copies }: SiteVersion): boolean {
    const hasCopies = copies.keys().every((name) => this.#get(secrets, this.namespace, name))
    return !this.isClearing && hasCopies && this.#chart?.metadata.annotations?.[versionAnnotation] === digest
  }

  /** Of the version that the site has. */
  health(provingMs: number): Health {
    const chart = this.#chart
    const isObserved = chart && chart.status?.observedGeneration === chart.metadata.generation
    const { reason, message } = (isObserved && readyConditionOf(chart)) || {}
    const retry = `kubectl -n ${controlNamespace(this.stack)} delete job ${chart?.status?.jobName}`
    if (reason === 'Failed') return { phase: 'Failed', message: message && withAdvice(message, this.stack, retry) }
    if (reason !== 'Deployed' || annotationOf(chart, replacingAnnotation))
      return { phase: 'Updating', message: 'Helm has not finished' }
    const [isProven, nowMs] = [this.startedMs === undefined, this.context.clock.nowMs()]
    return releaseHealth({
      list: (ref) => this.#list(ref),
      drift: this.drift,
      installedInputs: chart?.status?.installedInputs,
      isProven,
      provingMs,
      nowMs,
    })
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
    // Only a copy was missing.
    if (annotationOf(this.#chart, versionAnnotation) === version.digest) return
    await this.#bind(bindingName, 'admin')
    await this.#bindCrdRole()
    await this.#changeWorkloads(resumed)
    // The new version may have corrected their configuration.
    for (const job of this.#list(jobs).filter(failureOf))
      await this.writer.delete(jobs, job, { propagationPolicy: 'Background' })
    // The refusal of an earlier version's cluster-scoped objects would hide the result of this version.
    const proposal = this.#get(configmaps, namespace, proposalName)
    if (proposal && !isInstalled(proposal)) await this.writer.delete(configmaps, proposal)
    const now = new Date(this.context.clock.nowMs()).toISOString()
    // Pods may have started with the changed configuration, so they must restart when Helm restores it.
    await this.#annotateNamespace({ [restoredObjectsAnnotation]: restoredObjects(owner, this.drift, now) })
    const annotations = {
      ...stackChartAnnotations(stack),
      [versionAnnotation]: version.digest,
      [startedAnnotation]: now,
    }
    const ownerReferences = [controllerReference(namespaces, owner)]
    await this.#put(helmCharts, {
      apiVersion: 'helm.cattle.io/v1',
      kind: 'HelmChart',
      metadata: { namespace: controlNamespace(stack), name: this.#chartName, labels, annotations, ownerReferences },
      spec: withRun({ ...version.spec, targetNamespace: namespace, forceConflicts: true }, `${version.digest} ${now}`),
    })
  }

  /** For a selected site: records its finished Jobs and its PVCs, and grows the PVCs of StatefulSets. */
  async maintain(): Promise<void> {
    const namespace = this.#get(namespaces, '', this.namespace)
    await this.#annotateNamespace({
      [finishedJobsAnnotation]: finishedJobs(namespace, this.#list(jobs)),
      [knownClaimsAnnotation]: knownClaims(namespace, this.#list(persistentvolumeclaims), this.drift),
      [stoppedAtAnnotation]: '',
    })
    for (const set of this.#list(statefulsets))
      for (const claim of grownClaims(set, this.#list(persistentvolumeclaims)))
        await this.writer.update(persistentvolumeclaims, claim)
  }

  /** Records that an update has succeeded, or removes the Jobs and pods of an earlier version that block it. */
  async followUpdate({ phase }: Health): Promise<void> {
    const { startedMs, writer } = this
    if (startedMs === undefined) return
    // The CRDs may have been approved after Helm first failed.
    await this.#bindCrdRole()
    const chart = structuredClone(this.#chart!)
    const isHelmDone =
      chart.status?.observedGeneration === chart.metadata.generation && readyConditionOf(chart)?.reason === 'Deployed'
    for (const { ref } of isHelmDone && this.drift.inputs === chart.status?.installedInputs ? workloadKinds : [])
      for (const one of this.#list(ref))
        if (isLeftOver(ref.kind, one, this.stack, this.drift))
          await writer.delete(ref, one, { propagationPolicy: 'Background' })
    if (phase === 'Ready') {
      annotate(chart, startedAnnotation, undefined)
      return void (await writer.update(helmCharts, chart))
    }
    const outdated = this.#list(jobs).filter(isOutdated)
    const isReplacing = annotationOf(chart, replacingAnnotation) !== undefined
    // Jobs whose templates are random could otherwise replace each other forever.
    const mayRepeat = !chart.spec!.valuesContent!.endsWith('# again\n# again')
    if (isHelmDone && mayRepeat && isReplacing !== outdated.length > 0) {
      annotate(chart, replacingAnnotation, isReplacing ? undefined : 'true')
      await writer.update(helmCharts, isReplacing ? { ...chart, spec: withRun(chart.spec!, 'again') } : chart)
    }
    // In the foreground, so that the old and the new Job never run together.
    for (const job of isReplacing ? outdated : [])
      if (!isDeleting(job)) await writer.delete(jobs, job, { propagationPolicy: 'Foreground' })
    const earlier = this.#list(pods).filter(({ metadata }) => Date.parse(metadata!.creationTimestamp!) < startedMs)
    for (const pod of earlier)
      if (this.#list(statefulsets).some((set) => blocksUpdate(set, pod))) await writer.delete(pods, pod)
  }

  /** Helm may have given up while it waited for the approval of these objects. It is restarted only once for them. */
  async continueAfter(digest: string): Promise<void> {
    const chart = structuredClone(this.#chart!)
    if (readyConditionOf(chart)?.reason !== 'Failed' || chart.spec!.valuesContent!.includes(`\n# ${digest}`)) return
    annotate(chart, startedAnnotation, new Date(this.context.clock.nowMs()).toISOString())
    await this.writer.update(helmCharts, { ...chart, spec: withRun(chart.spec!, digest) })
  }

  /** The release stays installed: a database is useless without the password that its chart generated. */
  async stop(): Promise<void> {
    if (this.isRunning)
      await this.#annotateNamespace({ [stoppedAtAnnotation]: new Date(this.context.clock.nowMs()).toISOString() })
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

  /** An empty value removes the annotation. */
  async #annotateNamespace(values: Record<string, string>): Promise<void> {
    const stored = this.#written ?? this.#get(namespaces, '', this.namespace)
    if (!stored || Object.entries(values).every(([name, value]) => (annotationOf(stored, name) ?? '') === value)) return
    const next = structuredClone(stored)
    for (const [name, value] of Object.entries(values)) annotate(next, name, value)
    this.#written = await this.writer.update(namespaces, next)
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
