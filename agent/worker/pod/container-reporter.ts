import type { ContainerStatus, PodStatus } from '../../../api/schema/generated/types/core-v1.ts'
import { logText, readTail } from '../log/termination-message.ts'
import { countTermination } from '../metrics/kubelet-metrics.ts'
import { allContainers, type ContainerState, formatPod } from '../model/state.ts'
import type { KnownPodState } from '../runtime/pod-state.ts'
import { terminationLog } from '../volume/mounts.ts'
import type { PodContext } from './context/pod-context.ts'
import { countOomKills, OomKills } from './oom-kills.ts'

/** Reports each exit and each back-off of a pod's containers once, although every sync sees them again. */
export class ContainerReporter {
  readonly #context: PodContext
  readonly #messagesRead = new Set<string>()
  readonly #waitsReported = new Map<string, string>()
  #isDeadlineReported = false
  readonly #oomKills = new OomKills((pod) => countOomKills(this.#context.parts.cgroups.parentOf(pod)))

  constructor(context: PodContext) {
    this.#context = context
  }

  /** Records the events for a status that is about to be written. */
  report(status: PodStatus): void {
    this.#reportDeadline(status)
    for (const container of [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]) {
      this.#reportBackOff(container)
    }
  }

  /** One event for each time that a container begins to wait. */
  #reportBackOff({ name, state, containerID, image }: ContainerStatus): void {
    const { reason } = state?.waiting ?? {}
    const waits = reason === 'CrashLoopBackOff' || reason === 'ImagePullBackOff' ? `${reason} ${containerID}` : ''
    if (this.#waitsReported.get(name) === waits) return
    this.#waitsReported.set(name, waits)
    if (reason === 'CrashLoopBackOff') {
      const message = `Back-off restarting failed container ${name} in pod ${formatPod(this.#context.pod)}`
      this.#context.event('Warning', 'BackOff', message, name)
    } else if (waits !== '') this.#context.event('Normal', 'BackOff', `Back-off pulling image "${image}"`, name)
  }

  #reportDeadline({ reason, message = '' }: PodStatus): void {
    const { pod, event } = this.#context
    if (reason !== 'DeadlineExceeded' || pod.status?.reason === reason || this.#isDeadlineReported) return
    this.#isDeadlineReported = true
    event('Normal', reason, message)
  }

  /** A container that was stopped on purpose has not crashed. After a reboot, the runtime gives the reason `Unknown`. */
  #hasCrashed({ id, exitCode, reason, sandboxId }: ContainerState): boolean {
    const { parts, pod, memory, runtime } = this.#context
    if (reason === 'OOMKilled') return true
    // For the containers of a dead shim, containerd reports this code, and their cgroups remain.
    const hasSandbox = runtime.sandboxes.some((sandbox) => sandbox.id === sandboxId && sandbox.ready)
    if (exitCode === 255 && (!hasSandbox || parts.cgroups.useOf(pod, id))) return false
    const wasStopped =
      memory.resize.restarting.has(id) || memory.podFailure || memory.suspension || pod.metadata!.deletionTimestamp
    return exitCode !== 0 && reason !== 'Unknown' && !wasStopped
  }

  /** Reads the termination message of each exited container once, and corrects its reason. */
  readTerminationMessages(known: KnownPodState): void {
    const { parts, pod, runtime } = this.#context
    this.#oomKills.correct(pod, runtime.containers)
    for (const container of runtime.containers) {
      if (container.state !== 'exited' || this.#messagesRead.has(container.id)) continue
      this.#messagesRead.add(container.id)
      countTermination(pod, container)
      if (this.#hasCrashed(container)) parts.containerCrashed?.(pod, container)
      const directory = parts.volumes.directoryOf(pod.metadata!.uid!)
      const spec = allContainers(pod).find(({ name }) => name === container.name)
      const text = readTail(terminationLog(directory, container.name, container.attempt))
      if (text !== '') container.message = text
      else if (spec?.terminationMessagePolicy === 'FallbackToLogsOnError' && container.exitCode !== 0) {
        container.message = logText(container.logPath)
      }
    }
    for (const id of this.#messagesRead) if (!known.containers.has(id)) this.#messagesRead.delete(id)
  }
}
