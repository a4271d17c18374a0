import type { Client } from '../../../../api/client/client.ts'
import type { BranchState } from '../../../../api/client/site-switch.ts'
import { pods } from '../../../../api/schema/generated/resources.ts'
import type { Container, Pod, PodSpec, Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { answerReason, nextImagesOf, nextImagesType } from '../../../../api/schema/next-images.ts'
import { backoffMs } from '../../../../mesh/clock/backoff.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { Warning } from '../../../framework/warning.ts'
import { imageVolumes } from '../../model/state.ts'
import { parseReference } from '../../oci/reference.ts'
import { runtimeMessage } from '../../runtime/connection.ts'
import type { Images } from '../images.ts'
import type { PullRecords } from '../pull-records.ts'
import { type WantedImage, wantedImages } from './wanted-images.ts'
import { updateWaiting } from './warnings.ts'

/** A pod of this node whose controller waits for the images of the pod's successor. */
export interface WaitingUpdate {
  pod: Pod
  /** Of the workload. */
  generation: number
  successor: PodSpec
}

export interface UpdatePullerOptions {
  client: Client
  images: Pick<Images, 'pull'>
  pullRecords: Pick<PullRecords, 'offers' | 'usable' | 'pullWithAny'>
  secrets(namespace: string, names: string[]): Promise<Secret[]>
  /** Called after each pull, so that the Node's status lists the image. */
  pulled(): void
  branch?: BranchState
  clock: Pick<Clock, 'monotonicMs'>
  log: Logger
}

interface Task extends WaitingUpdate {
  /** When to look for the images again. Infinite during an attempt, and after success. */
  dueMs: number
  /** No pull starts before this time, unless the credentials have changed. */
  retry?: { atMs: number; count: number; credentialHashes: string }
  /** The images that are ready. With the policy `Always`, each attempt would otherwise pull them again. */
  done: Set<string>
  answer?: { status: 'True' | 'False'; message: string }
  failedSinceMs?: number
}

/** As for a pod. */
const pullBackoff = { firstMs: 10_000, maxMs: 300_000 }
/** An import and a corrected pull secret have no event here. The check is local. */
const recheckMs = 5000
const warnAfterMs = 60_000
const maxMessageLength = 1000

/** Pulls the images of waiting updates as the new pods would, and reports the result in a condition of each old pod. */
export class UpdatePuller {
  readonly #options: UpdatePullerOptions
  readonly #list: () => WaitingUpdate[]
  readonly #reconciler = new Reconciler({
    reconcile: () => this.#reconcile(),
    failed: ({ message }) => this.#options.log.debug("an update's images were not reported", { error: message }),
    retry: { firstMs: 1000, maxMs: 30_000 },
  })
  #tasks = new Map<string, Task>()

  constructor(options: UpdatePullerOptions, list: () => WaitingUpdate[]) {
    this.#options = options
    this.#list = list
  }

  get wanted(): WantedImage[] {
    const successors = [...this.#tasks.values()].map(({ pod, successor }) => ({ ...pod, spec: successor }))
    return [...wantedImages(successors).values()]
  }

  get warnings(): Warning[] {
    const nowMs = this.#options.clock.monotonicMs()
    return [...this.#tasks.values()].flatMap(({ pod: { metadata }, answer, failedSinceMs = nowMs }) =>
      answer?.status === 'False' && nowMs - failedSinceMs >= warnAfterMs
        ? updateWaiting(metadata!.namespace!, metadata!.name!, answer.message)
        : [],
    )
  }

  wake(): void {
    this.#reconciler.wake()
  }

  stop(): void {
    // Not awaited, because without quorum a write takes seconds to fail.
    void this.#reconciler.stop()
  }

  async #reconcile(): Promise<number | undefined> {
    const nowMs = this.#options.clock.monotonicMs()
    this.#tasks = new Map(
      this.#list().map((update) => {
        const key = JSON.stringify([update.pod.metadata!.uid, update.generation, update.successor.imagePullSecrets])
        return [key, Object.assign(this.#tasks.get(key) ?? { dueMs: nowMs, done: new Set<string>() }, update)]
      }),
    )
    const tasks = [...this.#tasks.values()]
    for (const task of tasks) if (task.dueMs <= nowMs) void this.#attempt(task)
    await Promise.all(tasks.map((task) => this.#report(task)))
    const dueMs = Math.min(...tasks.map((task) => task.dueMs))
    return Number.isFinite(dueMs) ? dueMs - nowMs : undefined
  }

  async #attempt(task: Task): Promise<void> {
    const { clock } = this.#options
    const { initContainers = [], containers } = task.successor
    task.dueMs = Number.POSITIVE_INFINITY
    let image = ''
    try {
      for (const container of [...initContainers, ...containers, ...imageVolumes({ spec: task.successor })]) {
        image = container.image ?? ''
        const key = `${container.imagePullPolicy} ${image}`
        if (task.done.has(key) || (await this.#ensure(container, task))) task.done.add(key)
        else {
          task.dueMs = clock.monotonicMs() + recheckMs
          return
        }
      }
      task.answer = { status: 'True', message: 'The images of the next version are on this node.' }
    } catch (error) {
      const message = `cannot pull ${image}: ${runtimeMessage(error)}`.slice(0, maxMessageLength)
      task.answer = { status: 'False', message }
      task.failedSinceMs ??= clock.monotonicMs()
      task.dueMs = clock.monotonicMs() + recheckMs
    } finally {
      this.wake()
    }
  }

  /** False while a failed pull backs off. */
  async #ensure({ image = '', imagePullPolicy }: Container, task: Task): Promise<boolean> {
    const { pullRecords, images, secrets, branch, clock, pulled } = this.#options
    if (parseReference(image) === undefined) throw new Error('the name is invalid')
    const names = (task.successor.imagePullSecrets ?? []).flatMap(({ name }) => name || [])
    const offers = pullRecords.offers(image, await secrets(task.pod.metadata!.namespace!, names))
    const checksTag = imagePullPolicy === 'Always' && !branch?.isOnBranch
    if (!checksTag && (await pullRecords.usable(image, offers)) !== undefined) return true
    // The same words for another tenant's image, so that nobody learns what others have.
    if (imagePullPolicy === 'Never') throw new Error('it is not present, and its pull policy is Never')
    const credentialHashes = JSON.stringify([image, offers.map(({ proof }) => proof.hash)])
    const retry = task.retry?.credentialHashes === credentialHashes ? task.retry : undefined
    if (retry && clock.monotonicMs() < retry.atMs) return false
    try {
      await pullRecords.pullWithAny(image, offers, images, { checksTag })
    } catch (error) {
      const count = (retry?.count ?? 0) + 1
      task.retry = { atMs: clock.monotonicMs() + backoffMs(pullBackoff, count), count, credentialHashes }
      throw error
    }
    pulled()
    return true
  }

  async #report({ pod, generation, answer }: Task): Promise<void> {
    if (!answer) return
    const condition = { type: nextImagesType, reason: answerReason(generation), ...answer }
    if (Bun.deepMatch(condition, nextImagesOf(pod) ?? {})) return
    const { namespace, name, uid } = pod.metadata!
    const patch = { metadata: { uid }, status: { conditions: [condition] } }
    await this.#options.client.resource(pods, namespace).patch(name!, patch, { type: 'strategic' }, 'status')
  }
}
