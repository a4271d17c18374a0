import { dirname } from 'node:path'
import type { Clock } from '../../../mesh/clock/clock.ts'
import type { PodCgroups } from '../runtime/cgroup.ts'
import { type RuntimeConnection, runtimeMessage } from '../runtime/connection.ts'
import { removeWithTask } from '../runtime/orphaned-task.ts'

/** Not a pod's label, so the worker does not take the probe for an orphaned pod. */
const labels = { 'skein.sandbox-probe': 'true' }
const pauseMs = 20_000
const call = { timeoutMs: 60_000 }

/**
 * Creates a plain sandbox when a pod's sandbox keeps failing. Only that shows that the node is at fault, so no pod's settings
 * can make the node unready.
 */
export class SandboxProbe {
  /** Why the last probe failed. */
  error: string | undefined
  readonly #connection: RuntimeConnection
  readonly #cgroups: PodCgroups
  readonly #clock: Clock
  #nextMs = 0
  #isRunning = false
  #isFirstUpdate = true

  constructor(connection: RuntimeConnection, cgroups: PodCgroups, clock: Clock) {
    this.#connection = connection
    this.#cgroups = cgroups
    this.#clock = clock
  }

  /** Begins a probe if one is due. Probing continues until it succeeds, even if the failing pods have left. */
  update(hasFailingPod: boolean): void {
    if (this.#isRunning || this.#clock.monotonicMs() < this.#nextMs) return
    // The agent may have been killed during a probe.
    if (this.#isFirstUpdate && !hasFailingPod) void this.#removeAll().catch(() => {})
    this.#isFirstUpdate = false
    if (!hasFailingPod && this.error === undefined) return
    this.#isRunning = true
    void this.#probe()
      .then(() => undefined, runtimeMessage)
      .then((error) => {
        // Each error names a new sandbox, and a changed message is written to the Node.
        this.error = error?.replace(/ ?\\?"?[0-9a-f]{64}\\?"?/g, '')
        this.#isRunning = false
        this.#nextMs = this.#clock.monotonicMs() + (error === undefined ? 15 * pauseMs : pauseMs)
      })
  }

  async #probe(): Promise<void> {
    const uid = crypto.randomUUID()
    const metadata = { name: 'skein-probe', namespace: 'kube-system', uid }
    const linux = { cgroupParent: dirname(this.#cgroups.parentOf({ metadata })) }
    try {
      await this.#connection.runtime.runPodSandbox({ config: { metadata, labels, linux } }, call)
    } catch (error) {
      // A CNI plugin such as Multus looks the pod up in the API, so the probe would fail forever on a healthy node.
      // A full disk has its own condition, which evicts no pod that is not at fault.
      if (!/"skein-probe\\?" not found|no space left on device/.test(runtimeMessage(error))) throw error
    } finally {
      // What cannot be removed now is removed after the next probe.
      await this.#removeAll().catch(() => {})
    }
  }

  async #removeAll(): Promise<void> {
    const { runtime } = this.#connection
    const { items } = await runtime.listPodSandbox({ filter: { labelSelector: labels } }, call)
    for (const { id } of items)
      await removeWithTask(this.#connection, () => runtime.removePodSandbox({ podSandboxId: id }, call))
  }
}
