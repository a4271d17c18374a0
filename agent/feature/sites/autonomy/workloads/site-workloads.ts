import type { BranchState } from '../../../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../../../api/local/local-api.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import { resourcePrefix } from '../../../../../api/resource/cache/key.ts'
import { cronjobs, jobs, namespaces, nodes, pods, statefulsets } from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { Records } from '../../../../../mesh/site-log/records.ts'
import { keyOf, uidOf } from '../../../../control/object/meta.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import type { Hold, LocalPod, PodGate, PodGates } from '../../../../framework/state/pod-gates.ts'
import type { SiteLogs } from '../../../../framework/state/site-logs.ts'
import { lacksQuorum, SiteStepFailure } from '../../../../framework/state/site-step-failure.ts'
import { isPinned } from '../../fencing/index.ts'
import { claim } from './claim.ts'
import { type Facts, find, isBound, isOfJob, needsRecord, type Step } from './facts.ts'
import { plan, seenNow } from './plan.ts'
import type { PodRecord } from './records.ts'
import { takeStoreStep } from './store-steps.ts'

export interface SiteWorkloadsOptions {
  nodeName: string
  /** The API of main. */
  localApi: LocalApi
  /** The API of the opening that `siteSwitch` follows. */
  branchApi(): LocalApi | undefined
  siteSwitch: BranchState
  siteLogs: SiteLogs
  podGates: PodGates
  log: Logger
}

const retryMs = 1000
/** A request that the line has swallowed must not keep pods from starting. */
const patiently = <T>(request: Promise<T>): Promise<T> =>
  within(5000, request, () => new Error('the store does not respond'))

/** Takes the steps of `plan`, and holds the pods that have no record yet. It is idle while the site has no log. */
export class SiteWorkloads implements PodGate {
  readonly failure: SiteStepFailure
  readonly #options: SiteWorkloadsOptions
  readonly #reconciler = new Reconciler({
    reconcile: () => this.#reconcile().finally(() => this.#wakeHeld()),
    failed: ({ message }) => {
      this.#options.log.debug('the site log is not available', { error: message })
      this.failure.note(message)
    },
    retry: retryMs,
    delaysWakeAfterFailure: true,
    cooldownMs: () => 100,
  })
  readonly #subscriptions: (() => void)[]
  #listeners: (() => void)[] = []
  #api: LocalApi | undefined
  #generation = 0
  #granted = new Set<string>()
  #seen = new Set<string>()
  /** What the worker was last told about each held pod, by uid. */
  readonly #told = new Map<string, string>()
  /** A quorum has confirmed this node's copy of the log since the agent started. */
  #isConfirmed = false

  constructor(options: SiteWorkloadsOptions) {
    this.#options = options
    this.failure = new SiteStepFailure('manage site workloads', options.siteLogs)
    options.podGates.gates.add(this)
    this.#subscriptions = [options.siteLogs.onChange(this.podsChanged), options.siteSwitch.onSwitch(this.podsChanged)]
    this.podsChanged()
  }

  /** The gate stays closed, because the worker may outlive it. */
  async stop(): Promise<void> {
    await this.#reconciler.stop()
    for (const unsubscribe of [...this.#subscriptions, ...this.#listeners]) unsubscribe()
  }

  readonly podsChanged = (): void => {
    if (this.#api || this.#site !== undefined) this.#reconciler.wake()
  }

  hold(pod: Pod, isRunning: boolean): Hold | undefined {
    const hold = isRunning ? undefined : this.#holdOf(pod)
    if (hold) this.#told.set(uidOf(pod), hold.message)
    else this.#told.delete(uidOf(pod))
    return hold
  }

  #holdOf(pod: Pod): Hold | undefined {
    const facts = this.#facts(false)
    if (!facts || !needsRecord(facts, pod)) return undefined
    const uid = uidOf(pod)
    const hasQuorum = this.#options.siteLogs.own?.status.leader !== undefined
    // Even an outdated record is enough for a pod that no other server can replace.
    const isGranted =
      this.#granted.has(uid) ||
      (!hasQuorum && !isOfJob(pod) && isPinned(pod, facts.store, this.#options.podGates.staysHere))
    if (isGranted && facts.records.get<PodRecord>(`pods/${keyOf(pod)}`)?.value.uid === uid) return undefined
    const verdict = hasQuorum
      ? claim(facts, pod, false)
      : `site ${facts.site} has no quorum of its own: start the site's other servers, or see skein site takeover`
    if (typeof verdict === 'string') return { reason: 'WaitingForSiteLog', message: verdict }
    const reason = pod.spec?.initContainers?.length ? 'PodInitializing' : 'ContainerCreating'
    return { reason, message: 'waiting until the site has recorded the pod' }
  }

  keeps({ uid, namespace, name }: LocalPod): boolean {
    const facts = this.#facts(false)
    const held = facts?.records.get<PodRecord>(`pods/${namespace}/${name}`)?.value
    return (
      (held?.uid === uid && held.copy !== undefined) || (!this.#isConfirmed && !!facts && isBound(facts, namespace))
    )
  }

  /** Undefined unless the site has a log. */
  get #site(): string | undefined {
    const { localApi, nodeName, siteLogs } = this.#options
    const site = siteOf(find(localApi.registry.view(), nodes, '', nodeName))
    return site !== undefined && siteLogs.of(site) ? site : undefined
  }

  #facts(isForPlan: boolean): Facts | undefined {
    const { localApi, branchApi, nodeName: node, siteLogs, podGates } = this.#options
    const site = this.#site
    if (site === undefined) return undefined
    const store = this.#follow(branchApi() ?? localApi).registry.view()
    if (this.#generation !== siteLogs.generationOf(site)) this.#granted = new Set()
    this.#generation = siteLogs.generationOf(site)
    const records = siteLogs.own?.records ?? new Records()
    const local = isForPlan ? podGates.worker?.localPods() : undefined
    const main = localApi.registry.view()
    const facts = {
      node,
      site,
      nowMs: store.nowMs,
      records,
      store,
      main,
      local,
      granted: this.#granted,
      seen: this.#seen,
    }
    if (isForPlan) this.#seen = seenNow(facts)
    return facts
  }

  #follow(api: LocalApi): LocalApi {
    if (api === this.#api) return api
    for (const unsubscribe of this.#listeners) unsubscribe()
    const watched = [pods, jobs, cronjobs, statefulsets, nodes, namespaces]
    this.#listeners = watched.map((ref) => api.registry.cache.of(resourcePrefix(ref)).listen(this.podsChanged))
    this.#seen = new Set()
    this.#api = api
    return api
  }

  async #reconcile(): Promise<number | undefined> {
    const { siteLogs, log } = this.#options
    const tried = new Set<string>()
    let cause: string | undefined
    const next = (facts = this.#facts(true)) => facts && plan(facts).find(({ id }) => !tried.has(id))
    while (siteLogs.own && !this.#reconciler.isStopped && (next() || !this.#isConfirmed)) {
      await siteLogs.own.barrier()
      this.#isConfirmed = true
      const step = siteLogs.own && next()
      if (!step) break
      tried.add(step.id)
      await this.#take(step).catch((error) => {
        log.debug(`failed to ${step.id}`, { error: String(error) })
        if (!lacksQuorum(error)) cause ??= `failed to ${step.id}: ${error.message}`
      })
      if (step.type === 'record' && step.grants) this.#wakeHeld()
    }
    this.failure.note(cause)
    return tried.size > 0 ? retryMs : undefined
  }

  async #take(step: Step): Promise<void> {
    const { siteLogs, podGates, localApi, log } = this.#options
    const [client, granted] = [siteLogs.of(this.#site!)!, this.#granted]
    if (step.needsMain) {
      await patiently(localApi.registry.refresh())
      const facts = this.#facts(true)
      // The step's preconditions are from before the read.
      if (!facts || !plan(facts).some(({ id }) => id === step.id)) return
    }
    if (step.type === 'kill') {
      if (granted.delete(step.uid)) log.info('stopping a pod that the site has replaced or deleted', { uid: step.uid })
      podGates.worker?.kill(step.uid)
    } else if (step.type === 'record') {
      if (step.revokes) granted.delete(step.revokes)
      await client.commit(step.changes)
      if (step.grants) granted.add(step.grants)
    } else await patiently(takeStoreStep(this.#api!, step))
  }

  /** Only after a change, because each woken pod wakes the reconciler. */
  #wakeHeld(): void {
    const { worker } = this.#options.podGates
    const local = new Map(worker?.localPods()?.map(({ uid, pod }) => [uid, pod]))
    const outdated = [...this.#told].filter(([uid, message]) => {
      const pod = local.get(uid)
      return !pod || this.#holdOf(pod)?.message !== message
    })
    for (const [uid] of outdated) this.#told.delete(uid)
    if (outdated.length > 0) worker?.wakeHeld()
  }
}
