import {
  clusterrolebindings,
  configmaps,
  jobs,
  pods,
  secrets,
  serviceaccounts,
} from '../../../../api/schema/generated/resources.ts'
import type { Job } from '../../../../api/schema/generated/types/batch-v1.ts'
import type { ControlContext } from '../../../control/controller-runtime/context.ts'
import type { Writer } from '../../../control/controller-runtime/writer.ts'
import { isEquivalent } from '../../../control/object/equal.ts'
import {
  controllerOf,
  isControlledBy,
  isDeleting,
  keyFor,
  keyOf,
  nameOf,
  splitKey,
} from '../../../control/object/meta.ts'
import type { KubernetesObject, ResourceRef } from '../../../control/object/types.ts'
import { authorRefusal } from './authors.ts'
import { chargedInputs } from './budget.ts'
import { chartOfK3sBinding } from './k3s-binding.ts'
import { secretName } from './names.ts'
import { bindingOf, inputSecret, inputsLabel, jobOf, ownedMetadata, requestLabel } from './objects.ts'
import { hasCondition, type Progress, progressOf, workingPhase } from './progress.ts'
import { ChartError, type JobInputs, uninstallInputs } from './request.ts'
import {
  accountName,
  chartLabel,
  type HelmChart,
  helmChartConfigs,
  helmCharts,
  stackOfChart,
  trustedNamespace,
} from './shared/kind.ts'
import { problemsOf } from './validation.ts'

/** A revocation is no API event, so the authors of an unfinished installation are checked at this interval. */
const authorCheckMs = 10_000

/** The key of the HelmChart for which an object was created, if any. */
export function chartKeysOf({ metadata }: KubernetesObject): string[] {
  const name = metadata?.labels?.[chartLabel]
  return name === undefined ? [] : [keyFor(metadata?.namespace || trustedNamespace, name)]
}

/** Creates, replaces and cleans up the Job of one HelmChart, during one reconcile. */
export class ChartJobs {
  readonly #namespace: string
  readonly #name: string

  constructor(
    private readonly context: ControlContext,
    private readonly writer: Writer,
    private readonly key: string,
  ) {
    const { namespace, name } = splitKey(key)
    this.#namespace = namespace
    this.#name = name
  }

  /** Takes the next step. `Deployed` means that the Job has succeeded, also for a deleted HelmChart. */
  async advance(chart: HelmChart): Promise<Progress> {
    const refusal = await this.#authorRefusal(chart)
    // Before the inputs are read, because a missing Secret leaves a running Job alone.
    if (refusal && this.isRunning) {
      await this.revoke()
      await this.deleteJobs()
    }
    const inputs = isDeleting(chart) ? uninstallInputs(chart) : this.#installInputs(chart)
    const { installedInputs, jobName } = chart.status ?? {}
    if (installedInputs) {
      // Users who may only edit the namespace can delete or imitate the Job. That must not grant its role again.
      await this.revoke()
      // The record is cleared before another Job starts, so that a return to the recorded inputs is installed too.
      return installedInputs === inputs.request.hash
        ? { phase: 'Deployed', jobName, installedInputs }
        : { phase: workingPhase(chart) }
    }
    // New credentials or time limits are a reason to repeat a failing Job, but not a finished one.
    const isCurrent = (job: Job) =>
      isControlledBy(job, chart) &&
      !isDeleting(job) &&
      job.metadata?.labels?.[inputsLabel] === inputs.request.hash &&
      (hasCondition(job, 'Complete') || job.metadata.labels[requestLabel] === inputs.fullHash)
    const job = this.#labelled(jobs).find(isCurrent)
    if (job && hasCondition(job, 'Complete')) {
      await this.revoke()
      return { phase: 'Deployed', jobName: nameOf(job), installedInputs: inputs.request.hash }
    }
    if (refusal) throw new ChartError(refusal)
    if (job) {
      if (hasCondition(job, 'Failed')) await this.revoke()
      else await this.#grant(chart, inputs)
      if (job.spec?.suspend) await this.writer.update(jobs, { ...job, spec: { ...job.spec, suspend: false } })
      const progress = progressOf(chart, job, this.#labelled(pods), this.context.clock.nowMs())
      return hasCondition(job, 'Failed')
        ? progress
        : { ...progress, recheckMs: Math.min(authorCheckMs, progress.recheckMs ?? authorCheckMs) }
    }
    const phase = workingPhase(chart)
    if (await this.deleteJobs()) return { phase }
    const wanted = jobOf(chart, inputs)
    this.#own(jobs, wanted)
    // The Job comes first, so that a refused Job leaves no permissions behind. The next reconcile grants them.
    await this.writer.create(jobs, wanted)
    this.writer.event(chart, 'Normal', phase, `Created the Job ${nameOf(wanted)}`)
    return { phase, jobName: nameOf(wanted) }
  }

  /** Returns whether there were any. It does not wait for their pods, whose node may be dead: Helm has its own lock. */
  async deleteJobs(): Promise<boolean> {
    const found = this.#labelled(jobs).filter((job) => (controllerOf(job)?.kind ?? 'HelmChart') === 'HelmChart')
    for (const job of found)
      if (!isDeleting(job)) await this.writer.delete(jobs, job, { propagationPolicy: 'Background' })
    return found.length > 0
  }

  get isRunning(): boolean {
    return this.#labelled(jobs).some((job) => !hasCondition(job, 'Complete') && !hasCondition(job, 'Failed'))
  }

  /** Removes the Job's permissions, and its copy of the values and credentials. */
  async revoke(): Promise<void> {
    const { ref, object } = bindingOf(this.#namespace, this.#name)
    const binding = this.context.informers.of(ref).get(keyOf(object))
    if (binding && chartKeysOf(binding)[0] === this.key) await this.writer.delete(ref, binding)
    const secret = this.#get(secrets, secretName(this.#name))
    if (secret && chartKeysOf(secret)[0] === this.key) await this.writer.delete(secrets, secret)
  }

  /** k3s deletes this binding with the HelmChart. Left behind, it would give cluster-admin to the next account of that name. */
  async revokeImported(): Promise<void> {
    const binding = this.context.informers.of(clusterrolebindings).get(`helm-${this.#namespace}-${this.#name}`)
    if (binding && chartOfK3sBinding(binding) === this.key) await this.writer.delete(clusterrolebindings, binding)
  }

  /** Whoever deleted a HelmChart has asked for the uninstall, so its author no longer matters. */
  async #authorRefusal(chart: HelmChart): Promise<string | undefined> {
    if (isDeleting(chart)) return undefined
    return (
      (await authorRefusal(this.context, chart)) ?? authorRefusal(this.context, this.#get(helmChartConfigs, this.#name))
    )
  }

  async #grant(chart: HelmChart, inputs: JobInputs): Promise<void> {
    const { writer } = this
    const wanted = inputSecret(chart, inputs, process.env)
    const secret = this.#own(secrets, wanted)
    if (!secret) await writer.create(secrets, wanted)
    else if (!isEquivalent(secret.data, wanted.data)) await writer.update(secrets, { ...secret, data: wanted.data })
    const account = accountName(this.#name)
    if (!this.#get(serviceaccounts, account))
      await writer.create(serviceaccounts, { metadata: ownedMetadata(chart, account) })
    // The Secrets of all sites are beside a stack's Job, and Helm acts on a release that one site's users can edit.
    if (stackOfChart(chart)) return
    const { ref, object } = bindingOf(this.#namespace, this.#name)
    if (!this.#own(ref, object)) await writer.create(ref, object)
  }

  #installInputs(chart: HelmChart): JobInputs {
    const [problem] = problemsOf(chart)
    if (problem) throw new ChartError(`${problem.field}: ${problem.message}`)
    return chargedInputs(chart, this.context.informers.of(helmCharts).list(this.#namespace), (one) => ({
      config: this.#get(helmChartConfigs, nameOf(one))?.spec,
      secret: (name) => (name === secretName(nameOf(one)) ? undefined : this.#get(secrets, name)),
      configMap: (name) => this.#get(configmaps, name),
    }))
  }

  /** The stored object with this name. Throws if it was not created for this HelmChart. */
  #own<T extends KubernetesObject>(ref: ResourceRef<T>, wanted: T): T | undefined {
    const stored = this.context.informers.of(ref).get(keyOf(wanted))
    if (!stored || chartKeysOf(stored)[0] === this.key) return stored
    throw new ChartError(`another ${ref.kind} is named ${nameOf(wanted)}: delete it, or rename the HelmChart`)
  }

  #get<T extends KubernetesObject>(ref: ResourceRef<T>, name: string): T | undefined {
    return this.context.informers.of(ref).get(keyFor(this.#namespace, name))
  }

  #labelled<T extends KubernetesObject>(ref: ResourceRef<T>): readonly T[] {
    return this.context.informers.indexed(ref, chartLabel, chartKeysOf).byIndex(chartLabel, this.key)
  }
}
