import { ConnectError } from '@connectrpc/connect'
import { secrets } from '../../../api/schema/generated/resources.ts'
import type { Container, Pod, Secret } from '../../../api/schema/generated/types/core-v1.ts'
import { nextBackoffMs } from '../../../mesh/clock/backoff.ts'
import { fallbackText } from '../image/pull-errors.ts'
import { progressText } from '../image/pull-progress.ts'
import type { ImageState } from '../model/state.ts'
import { defaultPullPolicy, parseReference } from '../oci/reference.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import { readAll } from './container-starter.ts'
import type { PodContext } from './context/pod-context.ts'

const firstPullNewsMs = 10_000
const maxPullSilenceMs = 300_000
const edgeHint = ' (an edge node gets no images from other nodes: use a registry, or run skein images add on it)'

/** Ensures that a container's image is present and that the pod is allowed to use it. */
export class ImagePuller {
  readonly #context: PodContext

  constructor(context: PodContext) {
    this.#context = context
  }

  /** Wakes the pod when it is done; how it went is in the pod's memory. */
  begin(container: Container): void {
    const { memory } = this.#context
    const before = memory.images.get(container.name)
    memory.images.set(container.name, { state: 'pulling', image: container.image })
    const delayMs = before?.state === 'failed' ? before.delayMs : undefined
    void this.#ensure(container, delayMs).finally(() => this.#context.wake())
  }

  async #ensure(container: Container, delayMs: number | undefined): Promise<void> {
    const { parts, memory, pod } = this.#context
    const image = container.image ?? ''
    const policy = container.imagePullPolicy ?? defaultPullPolicy(image)
    const hint = parts.isEdge ? edgeHint : ''
    const note = (state: ImageState) => memory.images.set(container.name, { ...state, image: container.image })
    const fail = (reason: string, message: string) => {
      tell('Warning', 'Failed', `Error: ${reason}`)
      const next = nextBackoffMs({ firstMs: 10_000, maxMs: 300_000 }, delayMs)
      const waiting =
        delayMs === undefined || reason === 'InvalidImageName'
          ? { reason, message }
          : { reason: 'ImagePullBackOff', message: `Back-off pulling image "${image}": ${reason}: ${message}` }
      const retryAtMs = parts.clock.nowMs() + next
      note({ state: 'failed', waiting, delayMs: next, retryAtMs })
    }
    const tell = (type: 'Normal' | 'Warning', reason: string, message: string) =>
      this.#context.event(type, reason, message, container.name)
    if (parseReference(image) === undefined) {
      const message = `Failed to apply default image tag "${image}": couldn't parse image name "${image}": invalid reference format`
      tell('Warning', 'InspectFailed', message)
      fail('InvalidImageName', message)
      return
    }
    let missing: string[] = []
    try {
      await parts.images.resumed()
      const named = await this.#secrets(pod)
      missing = [...named.keys()].filter((name) => !named.get(name))
      const offers = parts.pullRecords.offers(
        image,
        [...named.values()].flatMap((secret) => secret ?? []),
      )
      // A cut-off site probably cannot reach the registry, and the local image is better than no pod.
      const mustPull = policy === 'Always' && !parts.branch?.isOnBranch
      const present = mustPull ? undefined : await parts.pullRecords.usable(image, offers).catch(ConnectError.from)
      if (present instanceof ConnectError) {
        const message = `Failed to inspect image "${image}": ${runtimeMessage(present)}`
        tell('Warning', 'InspectFailed', message)
        return fail('ImageInspectError', message)
      }
      if (present !== undefined) {
        tell('Normal', 'Pulled', `Container image "${image}" already present on machine and can be accessed by the pod`)
        note({ state: 'ready', imageRef: present })
        return
      }
      if (policy === 'Never') {
        // The same words for one that is here and not for this pod: nobody learns what others have.
        const message = `Container image "${image}" is not present with pull policy of Never${hint}`
        tell('Warning', 'ErrImageNeverPull', message)
        fail('ErrImageNeverPull', message)
        return
      }
      tell('Normal', 'Pulling', `Pulling image "${image}"`)
      const beganMs = parts.clock.monotonicMs()
      const told = this.#tellProgress(container, image)
      const {
        id: imageRef,
        isImported,
        fallbackReason,
      } = await parts.pullRecords
        .pullWithAny(image, offers, parts.images, { checksTag: mustPull })
        .finally(() => told.stop())
      const seconds = ((parts.clock.monotonicMs() - beganMs) / 1000).toFixed(2)
      const source = isImported ? ' from an imported copy' : ''
      if (fallbackReason) tell('Warning', 'PullFallback', `Image "${image}": ${fallbackText(imageRef, fallbackReason)}`)
      else tell('Normal', 'Pulled', `Successfully pulled image "${image}" in ${seconds}s${source}`)
      note({ state: 'ready', imageRef })
    } catch (error) {
      const message = runtimeMessage(error) + hint
      tell('Warning', 'Failed', `Failed to pull image "${image}": ${message}`)
      if (missing.length > 0) {
        const advice = `The pull secrets ${missing.join(', ')} do not exist in the pod's namespace`
        this.#context.event('Warning', 'FailedToRetrieveImagePullSecret', advice)
      }
      fail('ErrImagePull', message)
    }
  }

  #secrets(pod: Pod): Promise<Map<string, Secret | undefined>> {
    const names = (pod.spec!.imagePullSecrets ?? []).flatMap(({ name }) => (name ? [name] : []))
    return readAll(this.#context.parts.client, secrets, pod.metadata!.namespace!, names)
  }

  /** Events of a long pull: after 10 s, then ever more rarely. */
  #tellProgress(container: Container, image: string): { stop(): void } {
    const { images } = this.#context.parts
    let isOver = false
    let timer: ReturnType<typeof setTimeout>
    const tellIn = (delayMs: number) => {
      timer = setTimeout(async () => {
        const progress = await images.progressOf(image)
        if (isOver) return
        if (progress) {
          const message = `Pulling image "${image}": ${progressText(progress)}`
          this.#context.event('Normal', 'Pulling', message, container.name)
        }
        tellIn(nextBackoffMs({ firstMs: firstPullNewsMs, maxMs: maxPullSilenceMs }, delayMs))
      }, delayMs)
    }
    tellIn(firstPullNewsMs)
    return {
      stop() {
        isOver = true
        clearTimeout(timer)
      },
    }
  }
}
