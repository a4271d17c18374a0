import { chmodSync } from 'node:fs'
import { dirname } from 'node:path'
import { isReason } from '../../../api/object/api-error.ts'
import { pods } from '../../../api/schema/generated/resources.ts'
import type { Container } from '../../../api/schema/generated/types/core-v1.ts'
import { nextBackoffMs } from '../../../mesh/clock/backoff.ts'
import { omittedDnsSettings } from '../container-config/dns.ts'
import { stopNetworkUsers } from '../container-config/shared-network.ts'
import { countFailedStart, countPodStart } from '../metrics/kubelet-metrics.ts'
import { HardwareUnavailableError, RejectionError } from '../model/admission-error.ts'
import { imageVolumePrefix, imageVolumes, latest } from '../model/state.ts'
import { isStatic } from '../model/static-pod.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import { removeWithTask } from '../runtime/orphaned-task.ts'
import { SetupError } from '../volume/driver/setup-error.ts'
import type { VolumePaths } from '../volume/pod-volumes.ts'
import { withUsedVolumes } from '../volume/used-volumes.ts'
import { checkIsolation, failsWhenRejected, requestsSelinux } from './admission/isolation.ts'
import { pressureRejection } from './admission/node-pressure.ts'
import { removeContainerFiles } from './container-cleanup.ts'
import { runPostStart } from './container-hooks.ts'
import {
  fieldContext,
  generateSandboxConfig,
  runtimeHandlerOf,
  StartError,
  startContainer,
} from './container-starter.ts'
import { announceStop, stopContainer, stopMarginMs } from './container-stopper.ts'
import type { PodContext } from './context/pod-context.ts'
import { ImagePuller } from './image-puller.ts'
import type { Action } from './plan/action.ts'
import { backOffOf, raiseBackOff } from './plan/restart.ts'
import type { PodResizer } from './resize/pod-resizer.ts'

const firstRetryMs = 1000
const maxRetryMs = 60_000

/**
 * Executes a plan's actions. Slow actions (pulls, kills, hooks) run in the background and wake the pod's worker when
 * they finish.
 */
export class PodExecutor {
  readonly #context: PodContext
  readonly #puller: ImagePuller
  readonly #resizer: PodResizer
  #volumes: VolumePaths = new Map()

  constructor(context: PodContext, resizer: PodResizer) {
    this.#context = context
    this.#resizer = resizer
    this.#puller = new ImagePuller(context)
  }

  /** Resolves when the action is done or under way. Rejects when the runtime cannot be asked. */
  async execute(action: Action): Promise<void> {
    const { connection, shims } = this.#context.parts
    switch (action.type) {
      case 'prepareVolumes':
        return this.#prepareVolumes()
      case 'createSandbox':
        return this.#createSandbox(action.attempt)
      case 'stopSandbox':
        return this.#stopSandbox(action.id)
      case 'removeSandbox':
        await shims.beforeStop(action.id)
        await stopNetworkUsers(connection, this.#context.pod, action.id)
        return removeWithTask(connection, () =>
          connection.runtime.removePodSandbox({ podSandboxId: action.id }, { timeoutMs: stopMarginMs }),
        )
      case 'pullImage':
        return this.#pullImage(action.container)
      case 'startContainer':
        return this.#startContainer(action)
      case 'killContainer':
        if (action.isReplacement) await this.#resizer.willRestart(action.id)
        return void stopContainer(this.#context, action)
      case 'announceStop':
        return void announceStop(this.#context, action)
      case 'resize':
        return this.#resizer.apply(action.containers)
      case 'removeContainer':
        return this.#removeContainer(action.id)
      case 'release':
        return this.#release()
      case 'forget':
        return this.#forget()
    }
  }

  #pullImage(container: Container): void {
    const { parts, pod, memory, wake } = this.#context
    const volume = container.name.startsWith(imageVolumePrefix) && container.name.slice(imageVolumePrefix.length)
    // Mounted before the agent started anew: what the registry has by now does not matter.
    if (volume && parts.volumes.hasImage(pod.metadata!.uid!, volume)) {
      memory.images.set(container.name, { state: 'ready', imageRef: '' })
      wake()
    } else this.#puller.begin(container)
  }

  /** Brings volumes up to date with the API's objects; what fails is tried again next time. */
  async refreshVolumes(): Promise<void> {
    const { parts, pod, runtime } = this.#context
    try {
      this.#volumes = await parts.volumes.prepare(
        withUsedVolumes(pod),
        fieldContext(parts, pod, runtime.sandboxes[0]),
        undefined,
        true,
      )
    } catch (error) {
      this.#context.event('Warning', 'FailedMount', runtimeMessage(error))
    }
  }

  async #prepareVolumes(): Promise<void> {
    const { parts, pod, memory, runtime } = this.#context
    try {
      const refs = imageVolumes(pod).map(({ name }): [string, string] => {
        const image = memory.images.get(name)
        return [name.slice(imageVolumePrefix.length), image?.state === 'ready' ? image.imageRef : '']
      })
      const fields = fieldContext(parts, pod, runtime.sandboxes[0])
      this.#volumes = await parts.volumes.prepare(withUsedVolumes(pod), fields, new Map(refs))
      memory.volumes = { state: 'ready' }
    } catch (error) {
      // Their images may have been collected meanwhile.
      for (const { name } of imageVolumes(pod)) memory.images.delete(name)
      const before = memory.volumes.state === 'failed' ? memory.volumes.delayMs : undefined
      const delayMs = nextBackoffMs({ firstMs: 500, maxMs: 120_000 }, before)
      const message = runtimeMessage(error)
      memory.volumes = { state: 'failed', message, delayMs, retryAtMs: parts.clock.nowMs() + delayMs }
      const kind = error instanceof SetupError ? error.kind : 'failed'
      if (kind === 'exhausted') memory.podFailure = { reason: 'VolumeAttachmentLimitExceeded', message }
      if (kind !== 'waiting' || delayMs > maxRetryMs) this.#context.event('Warning', 'FailedMount', message)
    }
  }

  async #createSandbox(attempt: number): Promise<void> {
    const { parts, pod, memory } = this.#context
    try {
      const refusal = parts.pressure.refusal(pod)
      if (refusal !== undefined) throw new HardwareUnavailableError('VolumeFillsDisk', refusal)
      const { runtime } = parts.connection
      const { features } = await runtime.status({}, { timeoutMs: 10_000 })
      const supplementalGroupsPolicy = parts.hasOwnRuntime || features?.supplementalGroupsPolicy === true
      const { unsafeSysctls: sysctls, userNamespaces } = parts
      checkIsolation(pod, { supplementalGroupsPolicy, userNamespaces, sysctls })
      if (parts.isShuttingDown) throw new RejectionError('NodeShutdown', 'the node is shutting down')
      const isNew = attempt === 0 && this.#context.runtime.containers.length === 0
      const fault = isNew ? pressureRejection(pod, parts.pressure.conditions) : undefined
      if (fault !== undefined) throw new RejectionError('Evicted', fault)
      if (isNew) this.#resizer.checkFit()
      if (!parts.hostPorts.take(pod)) {
        const message = "Node didn't have enough free ports for the requested pod ports"
        throw new RejectionError('NodePorts', message)
      }
      const runtimeHandler = await runtimeHandlerOf(parts.client, pod)
      // The pod's root, who is nobody outside, has to get to the runtime's files of it by their names.
      if (pod.spec!.hostUsers === false) chmodSync(dirname(parts.connection.socketPath), 0o711)
      // containerd reports the containers of a dead shim as exited, but leaves them running.
      if (attempt > 0) await parts.cgroups.kill(pod.metadata!.uid!)
      await parts.hardware.admit(pod)
      await parts.cgroups.apply(pod)
      const config = generateSandboxConfig(parts, pod, attempt)
      countPodStart(pod)
      await parts.creation.run(pod, this.#volumes, 'sandbox', () =>
        parts.shims.createSandbox(pod, config, runtimeHandler),
      )
      parts.cgroups.limitHugePages(pod)
      if (attempt > 0)
        this.#context.event('Normal', 'SandboxChanged', "The pod's sandbox had stopped, and was created again")
      const omitted = omittedDnsSettings(pod, config.dnsConfig)
      if (omitted) this.#context.event('Warning', 'DNSConfigForming', omitted)
      if (parts.lacksSelinux && requestsSelinux(pod)) {
        const message = "seLinuxOptions are not applied: Skein's container runtime does not support SELinux"
        this.#context.event('Warning', 'SELinuxOptionsIgnored', message)
      }
      memory.sandboxFailure = undefined
      memory.released = false
    } catch (error) {
      const message = runtimeMessage(error)
      if (error instanceof RejectionError && failsWhenRejected(pod)) {
        memory.podFailure = { reason: error.reason, message: `Pod was rejected: ${message}` }
        this.#context.event('Warning', error.reason, message)
        return
      }
      const delayMs = nextBackoffMs({ firstMs: firstRetryMs, maxMs: maxRetryMs }, memory.sandboxFailure?.delayMs)
      const isOfRuntime = !(error instanceof RejectionError || error instanceof HardwareUnavailableError)
      if (isOfRuntime) countFailedStart(pod)
      if (isOfRuntime) parts.startFailed()
      const isForHardware = error instanceof HardwareUnavailableError
      memory.sandboxFailure = { message, delayMs, retryAtMs: parts.clock.nowMs() + delayMs, isForHardware, isOfRuntime }
      if (isForHardware) return this.#context.event('Warning', error.reason, message)
      const reason = error instanceof RejectionError ? error.reason : 'FailedCreatePodSandBox'
      this.#context.event('Warning', reason, `Failed to create pod sandbox: ${message}`)
    }
  }

  async #startContainer(action: Extract<Action, { type: 'startContainer' }>): Promise<void> {
    const { parts, pod, memory, runtime } = this.#context
    const { container, attempt, sandboxId } = action
    const image = memory.images.get(container.name)
    const sandbox = runtime.sandboxes.find(({ id }) => id === sandboxId)
    if (image?.state !== 'ready' || !sandbox) return
    const ended = latest(runtime.containers, container.name)
    const earlier = memory.backOffs.get(container.name)
    if (ended?.state === 'exited') {
      const backOff = backOffOf(earlier, ended, runtime)
      memory.backOffs.set(container.name, raiseBackOff(backOff, ended, parts.clock.nowMs()))
    }
    // Whether the image is still there, or a newer one wanted, is asked anew at the next start.
    memory.images.delete(container.name)
    try {
      // What it was ended for may be more than its pod had.
      if (ended?.isReplaced) await parts.cgroups.apply(pod)
      const created = () => {
        this.#context.event('Normal', 'Created', `Container created`, container.name)
      }
      const { containers } = runtime
      const settings = { attempt, sandbox, imageRef: image.imageRef, volumes: this.#volumes, containers, created }
      const id = await parts.creation.run(pod, this.#volumes, 'container', () =>
        startContainer(parts, pod, container, settings),
      )
      memory.failures.delete(container.name)
      this.#context.event('Normal', 'Started', `Container started`, container.name)
      runPostStart(this.#context, container, id, sandbox.ips[0])
    } catch (error) {
      if (!(error instanceof StartError)) throw error
      if (error.reason !== 'CreateContainerConfigError') parts.startFailed(image.imageRef)
      if (attempt === 0 && !memory.failures.has(container.name)) countFailedStart(pod)
      // Waiting for a device is no crash: it starts as soon as that is plugged in again.
      if (error.reason === 'CreateContainerConfigError' && parts.hardware.holdings.all.has(pod.metadata!.uid!)) {
        if (earlier) memory.backOffs.set(container.name, earlier)
        else memory.backOffs.delete(container.name)
      }
      const backoff = { firstMs: 2 * firstRetryMs, maxMs: maxRetryMs }
      const delayMs = nextBackoffMs(backoff, memory.failures.get(container.name)?.delayMs)
      const waiting = { reason: error.reason, message: error.message }
      memory.failures.set(container.name, { waiting, delayMs, retryAtMs: parts.clock.nowMs() + delayMs })
      this.#context.event('Warning', 'Failed', `Error: ${error.message}`, container.name)
    }
  }

  async #stopSandbox(podSandboxId: string): Promise<void> {
    const { parts, pod, event } = this.#context
    try {
      await parts.shims.beforeStop(podSandboxId)
      await parts.connection.runtime.stopPodSandbox({ podSandboxId }, { timeoutMs: stopMarginMs })
    } catch (error) {
      event('Warning', 'FailedKillPod', `Failed to stop the pod's sandbox: ${runtimeMessage(error)}`)
      throw error
    }
    await stopNetworkUsers(parts.connection, pod, podSandboxId)
  }

  async #removeContainer(containerId: string): Promise<void> {
    const { parts, pod, runtime, memory } = this.#context
    const { connection } = parts
    // Before it: what remains of a removal that was cut short is still known by the container.
    const container = runtime.containers.find(({ id }) => id === containerId)
    if (container) await removeContainerFiles(parts, pod, container)
    memory.stops.delete(containerId)
    memory.postStart.delete(containerId)
    await removeWithTask(connection, () =>
      connection.runtime.removeContainer({ containerId }, { timeoutMs: stopMarginMs }),
    )
  }

  async #release(): Promise<void> {
    const { parts, pod, memory } = this.#context
    const uid = pod.metadata!.uid!
    await parts.cgroups.kill(uid)
    await parts.hardware.release(uid).catch((error: unknown) => {
      this.#context.event('Warning', 'FailedUnprepareDynamicResources', runtimeMessage(error))
      throw error
    })
    await parts.volumes.release(uid).catch((error: unknown) => {
      if (error instanceof SetupError) this.#context.event('Warning', 'FailedUnmount', error.message)
      throw error
    })
    await parts.cgroups.remove(uid)
    parts.hostPorts.give(uid)
    memory.released = true
  }

  async #forget(): Promise<void> {
    const { parts, pod } = this.#context
    const { namespace, name, uid, deletionTimestamp } = pod.metadata!
    await parts.logs.remove(uid!)
    if (deletionTimestamp && !isStatic(pod)) {
      await parts.volumes.drivers.replicated.provider?.untilDrained(pod)
      const preconditions = { uid }
      try {
        await parts.client.resource(pods, namespace).delete(name!, { gracePeriodSeconds: 0, preconditions })
      } catch (error) {
        if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
      }
    }
    this.#context.forgotten()
  }
}
