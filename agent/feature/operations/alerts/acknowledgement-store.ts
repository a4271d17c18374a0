import type { Client } from '../../../../api/client/client.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { configmaps } from '../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { settingsNamespace as namespace } from '../../../framework/settings.ts'
import { type Acknowledgement, warningKey } from '../../../framework/warning.ts'
import { acknowledgementsIn } from './acknowledgement.ts'
import { digestOf } from './model/digest.ts'

/** For this node's watch to deliver its own write. */
const watchPatienceMs = 2000

/** The cluster's acknowledgements: one key of a ConfigMap each, so that concurrent changes do not conflict. */
export class AcknowledgementStore {
  readonly #client: Client
  readonly #name: string
  readonly #informer
  readonly #waiting = new Set<() => void>()
  #byDataKey = new Map<string, Acknowledgement>()

  constructor(client: Client, name: string, log: Logger, changed?: () => void) {
    this.#name = name
    this.#client = client
    this.#informer = createInformer(client, configmaps, { namespace, fieldSelector: `metadata.name=${name}`, log })
    const read = (object?: ConfigMap) => {
      this.#byDataKey = acknowledgementsIn(object?.data)
      for (const check of this.#waiting) check()
      changed?.()
    }
    const current = () => read(this.#informer.list()[0])
    this.#informer.addHandler({ added: current, updated: current, deleted: () => read() })
  }

  /** As this node last saw them; works without quorum. */
  list(): Acknowledgement[] {
    return [...this.#byDataKey.values()]
  }

  synced(): Promise<void> {
    return this.#informer.synced()
  }

  stop(): void {
    this.#informer.stop()
  }

  /** Resolves when `list` has them. */
  async add(added: readonly Acknowledgement[]): Promise<void> {
    const data = Object.fromEntries(
      added.map((one) => [`${one.code}.${digestOf(warningKey(one))}`, JSON.stringify(one)]),
    )
    const resource = this.#client.resource(configmaps, namespace)
    try {
      await resource.create({ metadata: { name: this.#name }, data })
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error
      await resource.patch(this.#name, { data }, { type: 'merge' })
    }
    await this.#seen(() => Object.keys(data).every((key) => this.#byDataKey.has(key)))
  }

  /** Resolves when `list` no longer has them. */
  async remove(removed: readonly Acknowledgement[]): Promise<void> {
    const ids = new Set(removed.map(warningKey))
    const keys = [...this.#byDataKey].flatMap(([key, one]) => (ids.has(warningKey(one)) ? [key] : []))
    if (keys.length === 0) return
    const data = Object.fromEntries(keys.map((key) => [key, null]))
    await this.#client.resource(configmaps, namespace).patch(this.#name, { data }, { type: 'merge' })
    await this.#seen(() => !keys.some((key) => this.#byDataKey.has(key)))
  }

  #seen(holds: () => boolean): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const check = () => holds() && resolve()
    const timer = setTimeout(resolve, watchPatienceMs)
    this.#waiting.add(check)
    check()
    return promise.finally(() => {
      clearTimeout(timer)
      this.#waiting.delete(check)
    })
  }
}
