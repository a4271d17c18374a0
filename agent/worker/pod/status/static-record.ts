import type { Client } from '../../../../api/client/client.ts'
import type { Pod, PodStatus } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { type PodRecord, StatusWriter } from './status-writer.ts'

/** Holds a static pod and its status locally, and copies the status to the mirror pod while one exists. */
export class StaticRecord implements PodRecord {
  readonly #client: Client
  readonly #log: Logger
  #pod: Pod
  #mirror: StatusWriter | undefined
  #told: PodStatus | undefined

  constructor(client: Client, pod: Pod, log: Logger) {
    this.#client = client
    this.#pod = pod
    this.#log = log
  }

  get pod(): Pod {
    return this.#pod
  }

  /** The pod with its mirror pod's UID; undefined while there is no mirror pod. */
  get shown(): Pod | undefined {
    const uid = this.#mirror?.pod.metadata?.uid
    return uid === undefined ? undefined : { ...this.#pod, metadata: { ...this.#pod.metadata, uid } }
  }

  show(mirror: Pod | undefined): void {
    if (mirror !== undefined && mirror.metadata!.uid === this.#mirror?.pod.metadata?.uid) {
      this.#mirror!.observe(mirror)
      return
    }
    this.#mirror?.stop()
    this.#mirror = mirror && new StatusWriter(this.#client, mirror, this.#log)
    if (this.#told) this.#mirror?.write(this.#told)
  }

  observe(pod: Pod): void {
    this.#pod = { ...pod, status: this.#pod.status }
  }

  write(wanted: PodStatus): void {
    this.#told = wanted
    this.#pod = { ...this.#pod, status: { qosClass: this.#pod.status?.qosClass, ...wanted } }
    this.#mirror?.write(wanted)
  }

  /** A static pod never waits for the API, which may be unavailable. */
  async flushed(): Promise<void> {}

  stop(): void {
    this.#mirror?.stop()
  }
}
