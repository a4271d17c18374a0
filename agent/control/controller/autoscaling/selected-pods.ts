import type { Client } from '../../../../api/client/client.ts'
import { pods as podsRef } from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { messageOf } from '../../controller-runtime/writer.ts'
import { nameOf, splitKey } from '../../object/meta.ts'
import type { ObjectKey } from '../../object/types.ts'

/** Why an autoscaler's selector is unusable: the reason and message of its event, and the text of its condition. */
export class SelectorFailure extends Error {
  constructor(
    readonly event: string,
    message: string,
    readonly reason = event,
    readonly detail = message,
  ) {
    super(message)
  }
}

/** Tracks which pods each autoscaler selects, because autoscalers that share pods would conflict. */
export class SelectedPods {
  readonly #client: Client
  readonly #names = new Map<ObjectKey, ReadonlySet<string>>()

  constructor(client: Client) {
    this.#client = client
  }

  /** Rejects with SelectorFailure. */
  async of(key: ObjectKey, selector: string): Promise<Pod[]> {
    const { namespace } = splitKey(key)
    this.#names.delete(key)
    if (selector === '') {
      const detail = "the HPA target's scale is missing a selector"
      throw new SelectorFailure('SelectorRequired', 'selector is required', 'InvalidSelector', detail)
    }
    const found = await this.#list(namespace, selector)
    this.#names.set(key, new Set(found.map(nameOf)))
    const sharing = [...this.#names].filter(
      ([other, names]) => splitKey(other).namespace === namespace && found.some((pod) => names.has(nameOf(pod))),
    )
    if (sharing.length <= 1) return found
    const keys = sharing.map(([other]) => other).sort()
    const message = `pods by selector ${selector} are controlled by multiple HPAs: [${keys.join(' ')}]`
    throw new SelectorFailure('AmbiguousSelector', message)
  }

  forget(key: ObjectKey): void {
    this.#names.delete(key)
  }

  async #list(namespace: string, labelSelector: string): Promise<Pod[]> {
    try {
      return (await this.#client.resource(podsRef, namespace).list({ labelSelector, resourceVersion: '0' })).items
    } catch (error) {
      const why = "couldn't convert selector into a corresponding internal selector object"
      throw new SelectorFailure('InvalidSelector', `${why}: ${messageOf(error)}`)
    }
  }
}
