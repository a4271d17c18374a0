import type { Client } from '../../../api/client/client.ts'
import type { Informer, InformerHandler } from '../../../api/client/informer.ts'
import { createInformer } from '../../../api/client/reflector.ts'
import type { KubernetesObject } from '../../../api/object/object.ts'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { UsingObjects } from '../feature.ts'
import { type CacheSource, onFirstObject } from './first-object.ts'

export type InformerOnUse<T extends KubernetesObject> = Pick<
  Informer<T>,
  'get' | 'list' | 'addHandler' | 'synced' | 'stop'
>

/** `matches` only decides when the informer starts. From then on it also has the other objects. */
interface Options extends Omit<UsingObjects, 'resource'> {
  labelSelector?: string
  log: Logger
}

/**
 * An informer for objects that most clusters lack, in a feature that must always run. It starts with the first object, and is
 * empty and synced until then.
 * @param registry of the API that `client` reads. Without one, the informer starts at once.
 */
export function createInformerOnUse<T extends KubernetesObject>(
  registry: CacheSource | undefined,
  client: Client,
  resource: ResourceRef<T>,
  { namespace, name, matches, labelSelector, log }: Options,
): InformerOnUse<T> {
  const fieldSelector = name && `metadata.name=${name}`
  const create = (): Informer<T> => createInformer(client, resource, { namespace, fieldSelector, labelSelector, log })
  if (registry === undefined) return create()
  const handlers: InformerHandler<T>[] = []
  const stopped = Promise.withResolvers<'stopped'>()
  let informer: Informer<T> | undefined
  const stopWaiting = onFirstObject({ resource, namespace, name, matches }, registry, () => {
    informer = create()
    for (const handler of handlers) informer.addHandler(handler)
  })
  return {
    get: (key) => informer?.get(key),
    list: (namespace) => informer?.list(namespace) ?? [],
    addHandler: (handler) => (informer ? informer.addHandler(handler) : void handlers.push(handler)),
    async synced() {
      // An edge node without a cache file does not know yet whether there is such an object.
      if ('loaded' in registry && (await Promise.race([registry.loaded, stopped.promise])) === 'stopped')
        throw new Error(`the informer of ${resource.resource} was stopped`)
      await informer?.synced()
    },
    stop() {
      stopWaiting()
      stopped.resolve('stopped')
      informer?.stop()
    },
  }
}
