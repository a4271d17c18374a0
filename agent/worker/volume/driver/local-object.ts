import type { Client } from '../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'

/**
 * Reads an object from this node's local state, which needs no quorum. Objects written before a pod are there once the
 * pod is.
 */
export async function localObject<T extends KubernetesObject>(
  client: Client,
  ref: ResourceRef<T>,
  name: string,
  namespace?: string,
): Promise<T | undefined> {
  return await client.resource(ref, namespace).get(name, { resourceVersion: '0' }).catch(ignoreNotFound)
}
