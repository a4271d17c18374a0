import type { Informer } from '../../../api/client/informer.ts'
import { keyOf } from '../../../api/client/reflector.ts'
import { pods } from '../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { msUntilNextSweep } from '../../../mesh/clock/interval-boundary.ts'
import type { GatedWorker, LocalPod } from '../../framework/state/pod-gates.ts'
import type { FolderContent } from '../manifest/manifest-folder.ts'
import { isMirror, isStaticUid } from '../model/static-pod.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import { listRuntimePods, type RuntimePod } from '../runtime/pod-state.ts'
import type { WorkerContext } from './context/worker-context.ts'
import { PodWorker } from './pod-worker.ts'
import type { PodNeighbors } from './resize/pod-resizer.ts'

/** The retry interval until a leader is reachable; each attempt also waits for a leader. */
const retryMs = 2_000

/**
 * Keeps one PodWorker for each pod of this node: pods in the API, static pods, and orphans that exist only in the
 * runtime or on disk.
 */
export class PodWorkers implements GatedWorker {
  readonly #parts: WorkerContext
  readonly #informer: Informer<Pod>
  /** By uid. */
  readonly #workers = new Map<string, PodWorker>()
  #timer: ReturnType<typeof setTimeout> | undefined
  #stopped = false
  /** A quorum read has listed this node's pods at least once since the start. */
  #hasHeard = false
  /** The last attempt failed, and that was logged. */
  #isWaiting = false
  /** UIDs of pods that disappeared from the local state before the first quorum read, or by a switch of stores. */
  readonly #unsure = new Set<string>()
  /** The informer's objects at the last switch between main and a branch. It reports these very objects if the new list lacks them. */
  #beforeSwitch = new WeakSet<Pod>()
  readonly #changeListeners = new Set<() => void>()
  /** The last scan of the runtime, without the pods that were removed since. */
  #scanned: Map<string, RuntimePod> | undefined
  #static: FolderContent = { pods: [], isWhole: false }

  readonly #neighbors: PodNeighbors = {
    claims: () => this.all().flatMap(({ claim }) => claim ?? []),
    taken: () =>
      this.all().flatMap(({ claim, memory, runtime }) =>
        claim && (memory.isTaken || runtime.sandboxes.length > 0) ? [claim.allocated] : [],
      ),
    resourcesFreed: () => {
      for (const podWorker of this.#workers.values()) if (podWorker.memory.resize.pending) podWorker.wake()
    },
  }

  constructor(parts: WorkerContext, informer: Informer<Pod>) {
    this.#parts = parts
    this.#informer = informer
  }

  async start(): Promise<void> {
    if (this.#parts.podGates) this.#parts.podGates.worker = this
    this.#parts.branch?.onSwitch(() => {
      this.#beforeSwitch = new WeakSet(this.#informer.list())
    })
    this.#informer.addHandler({
      added: (pod) => {
        if (!isMirror(pod)) this.#observe(pod)
      },
      updated: (previous, pod) => {
        // The pod was deleted and re-created with the same name between two events.
        if (previous.metadata?.uid !== pod.metadata?.uid) this.#vanish(previous)
        if (!isMirror(pod)) this.#observe(pod)
      },
      deleted: (pod) => this.#vanish(pod),
    })
    await this.#informer.synced()
    // Not awaited, so that a disconnected node still runs its pods.
    void this.#keepHouse()
  }

  /** Also finds a static pod by the UID of its mirror pod. */
  get(uid: string): PodWorker | undefined {
    return this.#workers.get(uid) ?? this.all().find(({ clusterUid }) => clusterUid === uid)
  }

  /** Applies the current content of the static pod directory. */
  setStatic(content: FolderContent): void {
    this.#static = content
    this.#syncStatic()
  }

  all(): PodWorker[] {
    return [...this.#workers.values()]
  }

  /** Calls the listener when a pod worker is added or removed. */
  onChange(listener: () => void): void {
    this.#changeListeners.add(listener)
  }

  wake(uid: string): void {
    this.#workers.get(uid)?.wake()
  }

  localPods(): LocalPod[] | undefined {
    if (!this.#scanned || this.#stopped) return undefined
    const local = new Map<string, LocalPod>(this.#scanned)
    for (const { uid, pod, memory, isGone, isRunning = local.get(uid)?.isRunning ?? false } of this.all()) {
      const { namespace = '', name = '' } = pod.metadata!
      const sandboxError = memory.sandboxFailure?.isOfRuntime ? memory.sandboxFailure.message : undefined
      local.set(uid, { uid, namespace, name, isRunning, pod: isGone ? undefined : pod, sandboxError })
    }
    return [...local.values()]
  }

  freezerOf(pod: Pod): string {
    return this.#parts.cgroups.freezerOf(pod)
  }

  wakeHeld(): void {
    for (const podWorker of this.all()) if (podWorker.memory.hold) podWorker.wake()
  }

  kill(uid: string): void {
    const [podWorker, scanned] = [this.#workers.get(uid), this.#scanned?.get(uid)]
    if (podWorker?.isGone === false) podWorker.vanish()
    else if (!podWorker && scanned) this.#addGone(scanned)
  }

  async stop(): Promise<void> {
    this.#stopped = true
    clearTimeout(this.#timer)
    await Promise.all(this.all().map((podWorker) => podWorker.stop()))
  }

  /**
   * Terminates static pods that are no longer wanted. A replacement with the same name starts after the old pod has
   * terminated.
   */
  #syncStatic(): void {
    const wanted = new Map(this.#static.pods.map((pod) => [pod.metadata!.uid!, pod]))
    const taken = new Set<string>()
    for (const podWorker of this.all()) {
      if (podWorker.staticRecord === undefined) continue
      if (!wanted.has(podWorker.uid)) podWorker.end()
      taken.add(keyOf(podWorker.pod))
    }
    for (const [uid, pod] of wanted) if (!taken.has(keyOf(pod)) && !this.#workers.has(uid)) this.#add(pod, false)
  }

  #observe(pod: Pod): void {
    this.#unsure.delete(pod.metadata!.uid!)
    const podWorker = this.#workers.get(pod.metadata!.uid!)
    if (podWorker) {
      podWorker.observe(pod)
      // The pod has terminated and holds no more resources.
      if (podWorker.claim === undefined) this.#neighbors.resourcesFreed()
    } else this.#add(pod, false)
  }

  #vanish(pod: Pod): void {
    const uid = pod.metadata!.uid!
    const isDeleted = (this.#hasHeard || this.#parts.branch?.isOnBranch) && !this.#beforeSwitch.has(pod)
    if (isDeleted) {
      this.#workers.get(uid)?.vanish()
      return
    }
    this.#unsure.add(uid)
    // Without a timer, housekeeping is running or has yet to start.
    if (this.#timer !== undefined) void this.#keepHouse()
  }

  #add(pod: Pod, gone: boolean): void {
    if (this.#stopped) return
    const uid = pod.metadata!.uid!
    const forgotten = () => {
      this.#workers.delete(uid)
      this.#scanned?.delete(uid)
      this.#parts.podGates?.podsChanged()
      for (const listener of this.#changeListeners) listener()
      this.#neighbors.resourcesFreed()
      // Its object may still be there when deleting it failed for a precondition.
      const left = this.#informer.list().find(({ metadata }) => metadata?.uid === uid)
      if (left && !gone && !left.metadata?.deletionTimestamp) this.#add(left, false)
      if (isStaticUid(uid)) this.#syncStatic()
    }
    const podWorker = new PodWorker(this.#parts, pod, { gone, forgotten, neighbors: this.#neighbors })
    this.#workers.set(uid, podWorker)
    podWorker.wake()
    for (const listener of this.#changeListeners) listener()
  }

  async #keepHouse(): Promise<void> {
    clearTimeout(this.#timer)
    this.#timer = undefined
    const isDone = await this.#removeOrphans()
    if (this.#stopped) return
    this.#timer = setTimeout(() => void this.#keepHouse(), isDone ? msUntilNextSweep() : retryMs)
  }

  /**
   * Terminates and removes pods that exist in the runtime, in cgroups or on disk, but not in the API. The local state
   * may lack the newest pods after a crash, so a quorum read follows the local scan. Returns false if that read failed
   * or came too early.
   */
  async #removeOrphans(): Promise<boolean> {
    const { client, connection, volumes, cgroups, log, nodeName, podGates } = this.#parts
    try {
      const runtimePods = await listRuntimePods(connection)
      this.#scanned = new Map(runtimePods.map((pod) => [pod.uid, pod]))
      podGates?.podsChanged()
      const logs = (await this.#parts.logs.names()).keys()
      const grouped = cgroups.podUids().filter((uid) => !this.#workers.has(uid) && !cgroups.isOthers(uid))
      const onDisk = [...(await volumes.podUids()), ...grouped, ...logs]
      const orphans = new Map<string, RuntimePod>()
      for (const uid of onDisk) orphans.set(uid, { uid, namespace: '', name: '', isRunning: false })
      for (const pod of runtimePods) orphans.set(pod.uid, pod)
      for (const uid of this.#workers.keys()) orphans.delete(uid)
      this.#removeStatic(orphans)
      if (this.#hasHeard && orphans.size === 0 && this.#unsure.size === 0) return true
      // Asked before the list, because a gate lets go of a pod once the API has it.
      const kept = this.localPods()?.filter((pod) => podGates?.keeps(pod)) ?? []
      // A list without a resourceVersion is linearizable.
      const { items } = await client.resource(pods).list({ fieldSelector: `spec.nodeName=${nodeName}` })
      const known = new Set([...items.map(({ metadata }) => metadata!.uid!), ...kept.map(({ uid }) => uid)])
      for (const pod of orphans.values()) {
        if (known.has(pod.uid) || this.#workers.has(pod.uid)) continue
        log.info('removing a pod without an API object', { pod: pod.name, namespace: pod.namespace, uid: pod.uid })
        this.#addGone(pod)
      }
      this.#hasHeard = true
      this.#isWaiting = false
      return this.#endUnsure(known)
    } catch (error) {
      const kept = 'pods without an API object are kept until a quorum confirms their deletion'
      if (!this.#isWaiting) log.warn(kept, { error: runtimeMessage(error) })
      this.#isWaiting = true
      return false
    }
  }

  /**
   * Removes static pods of an earlier run whose manifests were removed or changed. The API does not know these pods.
   */
  #removeStatic(orphans: Map<string, RuntimePod>): void {
    for (const [uid, pod] of orphans) {
      if (!isStaticUid(uid)) continue
      orphans.delete(uid)
      // A manifest that failed to parse may be this pod's.
      if (!this.#static.isWhole) continue
      this.#parts.log.info('removing a static pod that has no manifest', {
        pod: pod.name,
        namespace: pod.namespace,
        uid,
      })
      this.#addGone(pod)
    }
  }

  #addGone({ uid, namespace, name }: RuntimePod): void {
    this.#add({ apiVersion: 'v1', kind: 'Pod', metadata: { uid, namespace, name }, spec: { containers: [] } }, true)
  }

  /**
   * Terminates the pods that are confirmed deleted. Returns false if a pod disappeared after the quorum read, which
   * needs another read.
   */
  #endUnsure(known: Set<string>): boolean {
    for (const uid of this.#unsure) {
      if (known.has(uid)) continue
      this.#unsure.delete(uid)
      this.#workers.get(uid)?.vanish()
    }
    return this.#unsure.size === 0
  }
}
