import type { Client } from '../../../api/client/client.ts'
import type { Informer } from '../../../api/client/informer.ts'
import { createInformer, keyOf } from '../../../api/client/reflector.ts'
import { namespaces, networkpolicies, pods } from '../../../api/schema/generated/resources.ts'
import type { Namespace, Pod, PodStatus } from '../../../api/schema/generated/types/core-v1.ts'
import type { NetworkPolicy } from '../../../api/schema/generated/types/networking-v1.ts'
import type { Warning } from '../../framework/warning.ts'
import { readPolicy } from './policy.ts'
import { PolicyBudget } from './policy-budget.ts'
import { hasRunning, policyPod } from './policy-pod.ts'
import { PolicyRules, type PolicyRulesOptions } from './policy-rules.ts'
import type { PolicyPod } from './policy-table.ts'
import { manyPoliciesUnsupported, policiesNotEnforced, policyTooLarge, policyUnsupported } from './warnings.ts'

export interface NetworkPoliciesOptions extends PolicyRulesOptions {
  client: Client
  nodeName: string
  /** Enforces nothing, and removes the rules of an earlier run. */
  isDisabled?: boolean
}

/** While pods come and go all over a large cluster, transactions take at most one part in so many of the time. */
const restShare = 3
/** A change acts within a second all the same. */
const maxRestMs = 300

/**
 * Has the kernel hold this node's pods to the cluster's policies. Pods and namespaces of the whole cluster are followed
 * from the first policy on: a cluster without any pays nothing.
 */
export class NetworkPolicies {
  readonly #options: NetworkPoliciesOptions
  readonly #rules: PolicyRules
  readonly #policies: Informer<NetworkPolicy>
  /** Pods of this node as its worker last told of them, by uid: it knows sooner than the API, and of deleted ones longer. */
  readonly #own = new Map<string, Pod>()
  /** Pods of this node whose containers may run, with their addresses, by uid. */
  readonly #standing = new Map<string, string>()
  /** What is not understood of which policies. */
  readonly #unknown = new Map<string, string[]>()
  readonly #budget = new PolicyBudget()
  #namespaces: Informer<Namespace> | undefined
  #pods: Informer<Pod> | undefined
  /** Resolves once all is known that the rules follow from; absent without a policy. */
  #known: Promise<void> | undefined
  #isKnown = false
  #dueTimer: ReturnType<typeof setTimeout> | undefined
  #restsUntilMs = 0

  constructor(options: NetworkPoliciesOptions) {
    this.#options = options
    this.#rules = new PolicyRules(options)
    this.#policies = createInformer(options.client, networkpolicies, { log: options.log })
  }

  get counters(): PolicyRules['counters'] {
    return this.#rules.counters
  }

  get warnings(): Warning[] {
    const { refusal } = this.#rules
    return [
      ...(refusal === undefined ? [] : [policiesNotEnforced(refusal)]),
      ...[...this.#budget.closed].map(([key, { why }]) => policyTooLarge(key, why)),
      ...[...this.#unknown].map((entry) => policyUnsupported(...entry)),
      ...(this.#unknown.size > 1 ? [manyPoliciesUnsupported(this.#unknown.size)] : []),
    ]
  }

  /** Resolves once the policies that are known are in force. Until then those of an earlier run hold. */
  async start(): Promise<void> {
    const { table } = this.#rules
    const set = (policy: NetworkPolicy) => this.#setPolicy(policy)
    this.#policies.addHandler({
      added: set,
      updated: (_, policy) => {
        set(policy)
        this.#budget.fitting().forEach(set)
      },
      deleted: (policy) => {
        table.setPolicy(keyOf(policy), undefined)
        this.#unknown.delete(keyOf(policy))
        this.#budget.release(keyOf(policy))
        this.#budget.fitting().forEach(set)
        this.#applySoon()
      },
    })
    await this.#policies.synced()
    await this.#known
    this.#isKnown = true
    await this.#rules.apply().catch(() => undefined)
  }

  /** The worker has looked at a pod of this node; undefined: nothing of it is left. */
  podChanged(pod: Pod, status: PodStatus | undefined): void {
    const uid = pod.metadata!.uid!
    if (status === undefined) {
      this.#standing.delete(uid)
      this.#own.delete(uid)
      this.#removePod(pod)
      return
    }
    const own = { ...pod, status }
    this.#own.set(uid, own)
    // Its containers began before the agent, or before there was a policy: who talks with it goes on.
    const address =
      hasRunning(status) && !this.#standing.has(uid) ? policyPod(own, true, this.#options.family)?.address : undefined
    if (address !== undefined) this.#standing.set(uid, address)
    if (this.#pods !== undefined) this.#setPod(this.#newest(pod))
  }

  /** Resolves once a pod of this node, whose address is told, is held to its policies. Rejects when the kernel refuses. */
  async stand(pod: Pod): Promise<void> {
    if (this.#known === undefined || pod.spec?.hostNetwork) return
    await this.#known
    const known = this.#setPod(this.#newest(pod))
    await this.#rules.apply()
    const { uid } = pod.metadata!
    if (known === undefined || this.#standing.get(uid!) === known.address) return
    // Who talked with the last pod of this address has not been let in to this one.
    await this.#options.nftables.forgetFlowsTo(known.address)
    this.#standing.set(uid!, known.address)
  }

  /** To be called when others changed the table of policies. */
  repair(): void {
    this.#rules.repair()
  }

  /** Ends; the rules stay. */
  async stop(): Promise<void> {
    for (const informer of [this.#policies, this.#namespaces, this.#pods]) informer?.stop()
    clearTimeout(this.#dueTimer)
    await this.#rules.stop()
  }

  #setPolicy(object: NetworkPolicy): void {
    if (this.#options.isDisabled) return
    const key = keyOf(object)
    const policy = readPolicy(this.#budget.admit(key, object), this.#options.family)
    const closed = this.#budget.closed.get(key)
    if (closed) this.#options.log.warn(policyTooLarge(key, closed.why).line)
    this.#unknown.delete(key)
    if (policy.unknown.length > 0) {
      this.#unknown.set(key, policy.unknown)
      this.#options.log.warn(policyUnsupported(key, policy.unknown).line)
    }
    this.#rules.table.setPolicy(key, policy)
    this.#known ??= this.#follow()
    this.#applySoon()
  }

  async #follow(): Promise<void> {
    const { client, log } = this.#options
    const { table } = this.#rules
    const known = createInformer(client, namespaces, { log })
    const setLabels = ({ metadata }: Namespace, isThere = true) => {
      table.setNamespace(metadata!.name!, isThere ? (metadata!.labels ?? {}) : undefined)
      this.#applySoon()
    }
    known.addHandler({
      added: (namespace) => setLabels(namespace),
      updated: (_, namespace) => setLabels(namespace),
      deleted: (namespace) => setLabels(namespace, false),
    })
    this.#namespaces = known
    this.#pods = createInformer(client, pods, { log })
    this.#pods.addHandler({
      added: (pod) => this.#setPod(pod),
      updated: (previous, pod) => {
        // Deleted and made again under the same name between two looks.
        if (previous.metadata!.uid !== pod.metadata!.uid) this.#removePod(previous)
        this.#setPod(pod)
      },
      deleted: (pod) => this.#removePod(pod),
    })
    for (const pod of this.#own.values()) this.#setPod(pod)
    await Promise.all([known.synced(), this.#pods.synced()])
  }

  /** With the labels that the API has by now, unless the pod of this name is another. */
  #newest(pod: Pod): Pod {
    const known = this.#pods?.get(keyOf(pod))
    return known !== undefined && known.metadata!.uid === pod.metadata!.uid ? known : pod
  }

  #setPod(pod: Pod): PolicyPod | undefined {
    const uid = pod.metadata!.uid!
    const { status = pod.status } = this.#own.get(uid) ?? {}
    const known = policyPod({ ...pod, status }, pod.spec?.nodeName === this.#options.nodeName, this.#options.family)
    this.#rules.table.setPod(uid, known)
    this.#applySoon()
    return known
  }

  #removePod({ metadata }: Pod): void {
    // Who deletes a pod by force does not wait for its containers, which are held to the policies until they have ended.
    if (this.#own.has(metadata!.uid!)) return
    this.#rules.table.setPod(metadata!.uid!, undefined)
    this.#applySoon()
  }

  /** What comes until then in one transaction, and nothing before all is known. */
  #applySoon(): void {
    if (this.#dueTimer !== undefined) return
    const restMs = Math.max(0, this.#restsUntilMs - performance.now())
    this.#dueTimer = setTimeout(async () => {
      this.#dueTimer = undefined
      await this.#known?.catch(() => undefined)
      if (!this.#isKnown) return
      const startMs = performance.now()
      await this.#rules.apply().catch(() => undefined)
      const endMs = performance.now()
      this.#restsUntilMs = endMs + Math.min(maxRestMs, restShare * (endMs - startMs))
    }, restMs)
  }
}
