import type { ObjectKey, WorkQueue } from '../../../../api/client/informer.ts'
import { createWorkQueue } from '../../../../api/client/work-queue.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import type { ApiObject, KubernetesObject } from '../../../../api/object/object.ts'
import {
  customresourcedefinitions,
  deviceclasses,
  pods,
  resourcequotas,
} from '../../../../api/schema/generated/resources.ts'
import type { ResourceQuota } from '../../../../api/schema/generated/types/core-v1.ts'
import { type Amounts, addTo, amountsOf, count, type Sum, textsOf } from '../../../../api/schema/quota/amounts.ts'
import type { Evaluator } from '../../../../api/schema/quota/evaluator.ts'
import { evaluatorOf, isCountedBy } from '../../../../api/schema/quota/evaluators.ts'
import type { ControlContext, Runnable } from '../../controller-runtime/context.ts'
import { isEquivalent } from '../../object/equal.ts'
import { keyOf, namespaceOf } from '../../object/meta.ts'
import { customResource, deletableResources } from '../../object/resources.ts'
import type { ResourceRef } from '../../object/types.ts'

/** What ends together is counted once. */
const freedDelayMs = 10
/** Admission has already charged for most new objects, so counting them is not urgent. */
const addedDelayMs = 2000
/** After somebody else changed the quota. */
const changedDelayMs = 50
/** Pods stop counting by time alone, when their node does not end them. */
const resyncMs = 60_000

/**
 * Maintains the usage in ResourceQuota statuses: releases freed usage, and recounts when limits change. It counts at
 * the quota's revision or later and writes only if the quota is unchanged, so concurrent charges by admission are never
 * lost.
 * Source: k8s.io/kubernetes/pkg/controller/resourcequota/resource_quota_controller.go.
 */
export class QuotaUsage implements Runnable {
  readonly name = 'resourcequota-controller'
  readonly #context: ControlContext
  readonly #counted = new Map<string, { ref: ResourceRef; evaluator: Evaluator }>()
  /** By the object itself, which its informer keeps. */
  readonly #usages = new WeakMap<KubernetesObject, Amounts>()
  readonly #only: readonly ResourceRef[] | undefined
  #queue: WorkQueue | undefined
  #isStopped = false

  /** With `only`, the usage of all other kinds stays as it is. */
  constructor(context: ControlContext, only?: readonly ResourceRef[]) {
    this.#only = only
    const client = context.client.as('system:serviceaccount:kube-system:resourcequota-controller')
    this.#context = { ...context, client, log: context.log.child('quota') }
  }

  async start(): Promise<void> {
    const { informers, log, random } = this.#context
    const refs = this.#only ?? deletableResources().filter(({ namespaced }) => namespaced)
    await Promise.all(refs.map((ref) => informers.of(ref).synced()))
    if (this.#isStopped) return
    const work = (key: ObjectKey) => this.#work(key)
    this.#queue = createWorkQueue({ work, log, concurrency: 5, random, maxDelayMs: 30_000 })
    for (const ref of refs) this.#follow(ref)
    informers.of(resourcequotas).addHandler({
      added: (quota) => this.#queue?.add(keyOf(quota)),
      updated: (before, quota) => {
        if (!isEquivalent(before.spec, quota.spec)) this.#queue?.add(keyOf(quota))
      },
    })
    if (this.#only) return
    informers.of(customresourcedefinitions).addHandler({
      added: (definition) => this.#follow(customResource(definition)),
      updated: (_, definition) => this.#follow(customResource(definition)),
    })
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#queue?.stop()
  }

  #follow(ref: ResourceRef | undefined): void {
    const evaluator = ref?.namespaced ? evaluatorOf(ref) : undefined
    const name = `${ref?.group}/${ref?.resource}`
    // A definition may serve its objects in another version by now.
    if (!ref || !evaluator || this.#counted.get(name)?.ref.version === ref.version) return
    this.#counted.set(name, { ref, evaluator })
    const { informers, clock } = this.#context
    const quotas = informers.of(resourcequotas)
    const lookAt = (counting: ResourceQuota[], afterMs: number) => {
      for (const quota of counting) {
        if (Object.keys(quota.spec?.hard ?? {}).some(evaluator.tracks)) this.#queue?.addAfter(keyOf(quota), afterMs)
      }
    }
    // Those that wait for a kind that was not served.
    lookAt(quotas.list(), freedDelayMs)
    informers.of(ref).addHandler({
      metadataOnly: !evaluator.changesWithoutWrite,
      added: (object) => lookAt(quotas.list(namespaceOf(object)), addedDelayMs),
      updated: (before, object) => {
        const counting = quotas.list(namespaceOf(object))
        if (counting.length === 0) return
        const isChanged = evaluator.changesWithoutWrite?.(before as ApiObject, object as ApiObject, clock.nowMs())
        if (isChanged) lookAt(counting, freedDelayMs)
      },
      deleted: (object) => lookAt(quotas.list(namespaceOf(object)), freedDelayMs),
    })
  }

  async #work(key: ObjectKey): Promise<void> {
    const { informers, client } = this.#context
    const quota = informers.of(resourcequotas).get(key)
    if (!quota) return
    const hard = quota.spec?.hard ?? {}
    const before = amountsOf(quota.status?.used)
    const { sum: counted, revision } = await this.#count(quota)
    const used: Sum = new Map()
    for (const limit in hard) {
      const amount = counted.get(limit) ?? before.get(limit)
      if (amount) used.set(limit, amount)
    }
    this.#queue?.addAfter(key, resyncMs)
    if (isEquivalent(hard, quota.status?.hard) && isSame(used, before)) return
    try {
      const next = { ...quota, status: { hard, used: textsOf(used) } }
      // Refused when something was charged and made since.
      await client.resource(resourcequotas).updateStatus(next, { cause: String(revision) })
    } catch (error) {
      if (isReason(error, 'Conflict')) this.#queue?.addAfter(key, changedDelayMs)
      else if (!isReason(error, 'NotFound')) throw error
    }
  }

  /** With the revision up to which everything is counted. */
  async #count(quota: ResourceQuota): Promise<{ sum: Amounts; revision: number }> {
    const { client, clock } = this.#context
    const limits = Object.keys(quota.spec?.hard ?? {})
    const sum: Sum = new Map()
    let revision = Number.MAX_SAFE_INTEGER
    for (const { ref, evaluator } of this.#counted.values()) {
      const tracked = limits.filter(evaluator.tracks)
      if (tracked.length === 0) continue
      for (const limit of tracked) if (!sum.has(limit)) sum.set(limit, count(0))
      const { resourceVersion } = quota.metadata!
      const listed = client
        .resource(ref, namespaceOf(quota))
        .list({ resourceVersion, metadataOnly: evaluator.onlyCounts })
      const { items, metadata } = await listed.catch(noneIfUnserved)
      revision = Math.min(revision, Number(metadata?.resourceVersion ?? revision))
      for (const object of items as ApiObject[]) {
        if (isCountedBy(quota.spec, evaluator, object)) addTo(sum, this.#usageOf(evaluator, object, clock.nowMs()))
      }
    }
    return { sum, revision }
  }

  #usageOf(evaluator: Evaluator, object: ApiObject, nowMs: number): Amounts {
    if (evaluator.dependsOnOthers) {
      const { informers } = this.#context
      return evaluator.usageOf(object, nowMs, {
        deviceClass: (name) => informers.of(deviceclasses).get(name),
        pod: (namespace, name) => informers.of(pods).get(`${namespace}/${name}`),
      })
    }
    // That of what is being deleted depends on the time.
    if (object.metadata.deletionTimestamp !== undefined) return evaluator.usageOf(object, nowMs)
    let usage = this.#usages.get(object)
    if (!usage) {
      usage = evaluator.usageOf(object, nowMs)
      this.#usages.set(object, usage)
    }
    return usage
  }
}

/** A custom resource that was taken away, with all of its objects. */
function noneIfUnserved(error: unknown): { items: KubernetesObject[]; metadata?: { resourceVersion?: string } } {
  if (isReason(error, 'NotFound')) return { items: [] }
  throw error
}

function isSame(a: Amounts, b: Amounts): boolean {
  return a.size === b.size && [...a].every(([name, { nanos }]) => b.get(name)?.nanos === nanos)
}
