import type { Client } from '../../../../api/client/client.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { isBranchRevision } from '../../../../api/object/branch-revision.ts'
import { pods } from '../../../../api/schema/generated/resources.ts'
import type { Pod, PodStatus } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { transientConditions } from './resize-status.ts'

const retryDelayMs = 1000

/** Whether a patch with `wanted` would change anything; what `wanted` does not name is not compared. */
function statusDiffers(current: PodStatus = {}, wanted: PodStatus): boolean {
  if (passed(current, wanted).length > 0) return true
  for (const [key, value] of Object.entries(wanted)) {
    const known = current[key as keyof PodStatus]
    if (key === 'conditions') {
      for (const condition of wanted.conditions ?? []) {
        const before = current.conditions?.find(({ type }) => type === condition.type)
        if (!before || !Bun.deepEquals(plain(before), plain(condition))) return true
      }
    } else if (!Bun.deepEquals(plain(known), plain(value))) return true
  }
  return false
}

/**
 * Copies timestamps from the current status. A status computed during another write lacks that write's timestamps;
 * without this, the two would overwrite each other endlessly.
 */
function withKnownTimes(current: PodStatus = {}, wanted: PodStatus): PodStatus {
  const conditions = wanted.conditions?.map((condition) => {
    const known = current.conditions?.find(({ type, status }) => type === condition.type && status === condition.status)
    return { ...condition, lastTransitionTime: known?.lastTransitionTime ?? condition.lastTransitionTime }
  })
  return { ...wanted, conditions, startTime: current.startTime ?? wanted.startTime }
}

function plain(value: unknown): unknown {
  return value === undefined ? undefined : JSON.parse(JSON.stringify(value))
}

/** The transient conditions that no longer apply and must be removed. */
function passed(current: PodStatus, wanted: PodStatus): string[] {
  const isThere = ({ conditions = [] }: PodStatus, type: string) => conditions.some((one) => one.type === type)
  return transientConditions.filter((type) => isThere(current, type) && !isThere(wanted, type))
}

/** The strategic merge patch that turns `current` into `wanted`: lists merged by key need their old entries named. */
function statusPatch(pod: Pod, wanted: PodStatus): unknown {
  const current = pod.status ?? {}
  const patch: Record<string, unknown> = JSON.parse(JSON.stringify(wanted))
  for (const key of ['reason', 'message', 'hostIP', 'podIP', 'containerStatuses', 'initContainerStatuses'] as const) {
    if (wanted[key] === undefined && current[key] !== undefined) patch[key] = null
  }
  for (const key of ['podIPs', 'hostIPs'] as const) {
    const kept = wanted[key] ?? []
    const gone = (current[key] ?? []).filter(({ ip }) => !kept.some((entry) => entry.ip === ip))
    patch[key] = [...kept, ...gone.map(({ ip }) => ({ ip, $patch: 'delete' }))]
  }
  const conditions = (wanted.conditions ?? []).map((condition) => {
    const before = current.conditions?.find(({ type }) => type === condition.type)
    const entry: Record<string, unknown> = JSON.parse(JSON.stringify(condition))
    for (const key of ['reason', 'message'] as const) if (before?.[key] && !condition[key]) entry[key] = null
    return entry
  })
  patch.conditions = [...conditions, ...passed(current, wanted).map((type) => ({ type, $patch: 'delete' }))]
  return { metadata: { uid: pod.metadata!.uid }, status: patch }
}

/** A termination that has begun is completed, even if the node switches to a store that lacks the deletion. */
function withDeletionOf(known: Pod, next: Pod): Pod {
  const { deletionTimestamp, deletionGracePeriodSeconds } = known.metadata ?? {}
  if (!deletionTimestamp || next.metadata?.deletionTimestamp) return next
  return { ...next, metadata: { ...next.metadata, deletionTimestamp, deletionGracePeriodSeconds } }
}

/** A pod worker's current Pod object, and the destination of its status updates. */
export interface PodRecord {
  readonly pod: Pod
  observe(pod: Pod): void
  write(wanted: PodStatus): void
  /** Resolves once the written status is stored, so that the pod's containers and files may be removed. */
  flushed(): Promise<void>
  stop(): void
}

/**
 * Writes one pod's status in order. A status that arrives during a write replaces any queued status. Failed writes are
 * retried until they succeed or the pod is gone.
 */
export class StatusWriter implements PodRecord {
  readonly #client: Client
  readonly #log: Logger
  /** The newest object known: from the informer or the answer to a write. */
  #pod: Pod
  #wanted: PodStatus | undefined
  #writing: Promise<void> | undefined
  #stopped = false

  constructor(client: Client, pod: Pod, log: Logger) {
    this.#client = client
    this.#pod = pod
    this.#log = log
  }

  /** The object as last seen or written. */
  get pod(): Pod {
    return this.#pod
  }

  /** Takes an object from the informer, unless it is older than the last write's response. */
  observe(pod: Pod): void {
    const [next, known] = [pod.metadata?.resourceVersion || '0', this.#pod.metadata?.resourceVersion || '0']
    const isOtherStore = isBranchRevision(next) !== isBranchRevision(known)
    if (isOtherStore || BigInt(next) >= BigInt(known)) this.#pod = withDeletionOf(this.#pod, pod)
  }

  write(wanted: PodStatus): void {
    this.#wanted = wanted
    this.#writing ??= this.#run().finally(() => {
      this.#writing = undefined
    })
  }

  async flushed(): Promise<void> {
    await this.#writing
  }

  stop(): void {
    this.#stopped = true
  }

  async #run(): Promise<void> {
    let hasWarned = false
    while (this.#wanted && !this.#stopped) {
      const wanted = withKnownTimes(this.#pod.status, this.#wanted)
      this.#wanted = undefined
      if (!statusDiffers(this.#pod.status, wanted)) continue
      const { namespace, name } = this.#pod.metadata!
      try {
        const resource = this.#client.resource(pods, namespace)
        this.observe(await resource.patch(name!, statusPatch(this.#pod, wanted), { type: 'strategic' }, 'status'))
      } catch (error) {
        if (isReason(error, 'NotFound') || isReason(error, 'Conflict')) {
          // Gone, or another pod of the same name: the informer will say so.
          this.#log.debug('pod status not written', { pod: name, error: String(error) })
          return
        }
        if (!hasWarned) this.#log.warn('pod status not written, trying again', { pod: name, error: String(error) })
        hasWarned = true
        this.#wanted ??= wanted
        await Bun.sleep(retryDelayMs)
      }
    }
  }
}
