import type { Informer } from '../../../api/client/informer.ts'
import { keyOf } from '../../../api/client/reflector.ts'
import { pods } from '../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { FolderContent } from '../manifest/manifest-folder.ts'
import { isMirror, isStaticUid } from '../model/static-pod.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import { listRuntimePods, type RuntimePod } from '../runtime/pod-state.ts'
import type { WorkerContext } from './context/worker-context.ts'
import { PodWorker } from './pod-worker.ts'
import type { PodNeighbors } from './resize/pod-resizer.ts'

const housekeepingIntervalMs = 60_000
/** Until a leader is heard; each try waits for one a while itself. */
const retryMs = 2_000

/**
 * The pods of this node: one actor for each in the API, for each of its own folder, and for each that only the runtime or the
 * disk knows.
 */
export class PodWorkers {
  readonly #parts: WorkerContext
  readonly #informer: Informer<Pod>
  /** By uid. */
  readonly #actors = new Map<string, PodWorker>()
  #timer: ReturnType<typeof setTimeout> | undefined
  #stopped = false
  /** A majority has said once, since the start, which pods there are. */
  #hasHeard = false
  /** The last look was in vain, and that was said. */
  #isWaiting = false
  /** By uid: pods that went from this node's own state before that. */
  readonly #unsure = new Set<string>()
  readonly #changeListeners = new Set<() => void>()
  #static: FolderContent = { pods: [], isWhole: false }

  readonly #neighbourhood: PodNeighbors = {
    claims: () => this.all().flatMap(({ claim }) => claim ?? []),
    taken: () =>
      this.all().flatMap(({ claim, memory, runtime }) =>
        claim && (memory.isTaken || runtime.sandboxes.length > 0) ? [claim.allocated] : [],
      ),
    roomMade: () => {
      for (const actor of this.#actors.values()) if (actor.memory.resize.pending) actor.wake()
    },
  }

  constructor(parts: WorkerContext, informer: Informer<Pod>) {
    this.#parts = parts
    this.#informer = informer
  }

  async start(): Promise<void> {
    this.#informer.addHandler({
      added: (pod) => {
        if (!isMirror(pod)) this.#observe(pod)
      },
      updated: (previous, pod) => {
        // Deleted and made again under the same name between two looks.
        if (previous.metadata?.uid !== pod.metadata?.uid) this.#vanish(previous)
        if (!isMirror(pod)) this.#observe(pod)
      },
      deleted: (pod) => this.#vanish(pod),
    })
    await this.#informer.synced()
    // Not awaited: a node that is cut off serves its pods all the same.
    void this.#keepHouse()
  }

  /** By the uid of a mirror also its static pod. */
  get(uid: string): PodWorker | undefined {
    return this.#actors.get(uid) ?? this.all().find(({ clusterUid }) => clusterUid === uid)
  }

  /** What the folder of this node says now. */
  setStatic(content: FolderContent): void {
    this.#static = content
    this.#syncStatic()
  }

  all(): PodWorker[] {
    return [...this.#actors.values()]
  }

  /** Called when an actor has come or gone. */
  onChange(listener: () => void): void {
    this.#changeListeners.add(listener)
  }

  wake(uid: string): void {
    this.#actors.get(uid)?.wake()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    clearTimeout(this.#timer)
    await Promise.all(this.all().map((actor) => actor.stop()))
  }

  /** Ends those that are not wanted any more. Another of the same name begins once the last one has ended. */
  #syncStatic(): void {
    const wanted = new Map(this.#static.pods.map((pod) => [pod.metadata!.uid!, pod]))
    const taken = new Set<string>()
    for (const actor of this.all()) {
      if (actor.staticRecord === undefined) continue
      if (!wanted.has(actor.uid)) actor.end()
      taken.add(keyOf(actor.pod))
    }
    for (const [uid, pod] of wanted) if (!taken.has(keyOf(pod)) && !this.#actors.has(uid)) this.#add(pod, false)
  }

  #observe(pod: Pod): void {
    this.#unsure.delete(pod.metadata!.uid!)
    const actor = this.#actors.get(pod.metadata!.uid!)
    if (actor) {
      actor.observe(pod)
      // It has ended, and takes nothing more.
      if (actor.claim === undefined) this.#neighbourhood.roomMade()
    } else this.#add(pod, false)
  }

  #vanish(pod: Pod): void {
    const uid = pod.metadata!.uid!
    if (this.#hasHeard) this.#actors.get(uid)?.vanish()
    else this.#unsure.add(uid)
  }

  #add(pod: Pod, gone: boolean): void {
    if (this.#stopped) return
    const uid = pod.metadata!.uid!
    const forgotten = () => {
      this.#actors.delete(uid)
      for (const listener of this.#changeListeners) listener()
      this.#neighbourhood.roomMade()
      // Its object may still be there when deleting it failed for a precondition.
      const left = this.#informer.list().find(({ metadata }) => metadata?.uid === uid)
      if (left && !gone && !left.metadata?.deletionTimestamp) this.#add(left, false)
      if (isStaticUid(uid)) this.#syncStatic()
    }
    const actor = new PodWorker(this.#parts, pod, { gone, forgotten, neighbourhood: this.#neighbourhood })
    this.#actors.set(uid, actor)
    actor.wake()
    for (const listener of this.#changeListeners) listener()
  }

  async #keepHouse(): Promise<void> {
    const isDone = await this.#removeOrphans()
    if (this.#stopped) return
    this.#timer = setTimeout(() => void this.#keepHouse(), isDone ? housekeepingIntervalMs : retryMs)
  }

  /**
   * Whatever the runtime, the cgroups or the disk hold of pods that are not in the API is ended and removed. What this node
   * has of the API does not say that: after a crash it lacks the newest pods until a leader is heard. So a majority is asked,
   * after the look at what is here. False when nobody answered, or too early.
   */
  async #removeOrphans(): Promise<boolean> {
    const { client, connection, volumes, cgroups, log, nodeName } = this.#parts
    try {
      const runtimePods = await listRuntimePods(connection)
      const logs = (await this.#parts.logs.names()).keys()
      const grouped = cgroups.podUids().filter((uid) => !this.#actors.has(uid) && !cgroups.isOthers(uid))
      const onDisk = [...(await volumes.podUids()), ...grouped, ...logs]
      const orphans = new Map<string, RuntimePod>()
      for (const uid of onDisk) orphans.set(uid, { uid, namespace: '', name: '' })
      for (const pod of runtimePods) orphans.set(pod.uid, pod)
      for (const uid of this.#actors.keys()) orphans.delete(uid)
      this.#removeStatic(orphans)
      if (this.#hasHeard && orphans.size === 0) return true
      // Without a resourceVersion: answered only when this node's state is as new as what a majority has.
      const { items } = await client.resource(pods).list({ fieldSelector: `spec.nodeName=${nodeName}` })
      const known = new Set(items.map(({ metadata }) => metadata!.uid!))
      for (const pod of orphans.values()) {
        if (known.has(pod.uid) || this.#actors.has(pod.uid)) continue
        log.info('pod without an object is removed', { pod: pod.name, namespace: pod.namespace, uid: pod.uid })
        this.#addGone(pod)
      }
      this.#hasHeard = true
      this.#isWaiting = false
      return this.#endUnsure(known)
    } catch (error) {
      const kept = 'pods without an object stay until a majority says that they are gone'
      if (!this.#isWaiting) log.warn(kept, { error: runtimeMessage(error) })
      this.#isWaiting = true
      return false
    }
  }

  /** Static pods of an earlier run whose files are gone, or say something else: no majority knows of them. */
  #removeStatic(orphans: Map<string, RuntimePod>): void {
    for (const [uid, pod] of orphans) {
      if (!isStaticUid(uid)) continue
      orphans.delete(uid)
      // A file that is not understood may be its own.
      if (!this.#static.isWhole) continue
      this.#parts.log.info('pod without a manifest is removed', { pod: pod.name, namespace: pod.namespace, uid })
      this.#addGone(pod)
    }
  }

  #addGone(pod: RuntimePod): void {
    this.#add({ apiVersion: 'v1', kind: 'Pod', metadata: { ...pod }, spec: { containers: [] } }, true)
  }

  /** Ends those that are gone indeed. False when one went after the majority was asked: that is looked at once more. */
  #endUnsure(known: Set<string>): boolean {
    for (const uid of this.#unsure) {
      if (known.has(uid)) continue
      this.#unsure.delete(uid)
      this.#actors.get(uid)?.vanish()
    }
    return this.#unsure.size === 0
  }
}
