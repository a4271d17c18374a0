import type { Client } from '../../../../api/client/client.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { configmaps, secrets } from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'

type Kind = 'configMap' | 'secret'
export type VolumeSourceHandler = (kind: Kind, namespace: string, name: string) => void

const retryDelayMs = 2000

/** Whether a pod has a volume made of this object. */
export function usesObject(pod: Pod, kind: Kind, namespace: string, name: string): boolean {
  if (pod.metadata?.namespace !== namespace) return false
  return (pod.spec?.volumes ?? []).some((volume) => {
    const direct = kind === 'configMap' ? volume.configMap?.name : volume.secret?.secretName
    return direct === name || volume.projected?.sources?.some((source) => source[kind]?.name === name)
  })
}

/**
 * Reports changes of ConfigMaps and Secrets. It caches nothing, so that a node does not hold a second copy of every
 * Secret; volumes read the objects themselves.
 */
export class SourceWatch {
  readonly #client: Client
  readonly #changed: VolumeSourceHandler
  readonly #missed: () => void
  readonly #log: Logger
  readonly #abort = new AbortController()
  readonly #stopping = new Promise((resolve) => this.#abort.signal.addEventListener('abort', resolve))
  #done: Promise<unknown> = Promise.resolve()

  /** `missed` is called after a watch has expired, when any object may have changed. */
  constructor(client: Client, changed: VolumeSourceHandler, log: Logger, missed: () => void = () => {}) {
    this.#missed = missed
    this.#client = client
    this.#changed = changed
    this.#log = log
  }

  start(): void {
    this.#done = Promise.all([this.#follow('configMap', configmaps), this.#follow('secret', secrets)])
  }

  async stop(): Promise<void> {
    this.#abort.abort()
    await this.#done
  }

  async #follow<T extends KubernetesObject>(kind: Kind, ref: ResourceRef<T>): Promise<void> {
    const { signal } = this.#abort
    const resource = this.#client.resource(ref)
    let resourceVersion: string | undefined
    let hasExpired = false
    while (!signal.aborted) {
      try {
        resourceVersion ??= (await resource.list({ resourceVersion: '0', limit: 1 })).metadata.resourceVersion
        if (hasExpired) this.#missed()
        hasExpired = false
        for await (const event of resource.watch({ resourceVersion, signal, namesOnly: true })) {
          if (event.type === 'BOOKMARK') {
            resourceVersion = event.resourceVersion
            continue
          }
          const { namespace = '', name = '', resourceVersion: version } = event.object.metadata ?? {}
          resourceVersion = version ?? resourceVersion
          this.#changed(kind, namespace, name)
        }
      } catch (error) {
        if (signal.aborted) return
        hasExpired ||= isReason(error, 'Expired')
        if (hasExpired) resourceVersion = undefined
        this.#log.debug('watch of volume sources ended', { kind, error: String(error) })
      }
      // Also wait after a watch that ended without an error: watches of a closed store end immediately.
      if (!signal.aborted) await Promise.race([Bun.sleep(retryDelayMs), this.#stopping])
    }
  }
}
