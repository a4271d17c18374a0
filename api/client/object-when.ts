import type { KubernetesObject } from '../object/object.ts'
import type { ResourceClient } from './client.ts'

const timeoutMs = 20_000

/** Waits for an object to meet a condition. Undefined after 20 seconds. */
export async function objectWhen<T extends KubernetesObject>(
  resource: ResourceClient<T>,
  name: string,
  isReady: (object: T) => boolean,
): Promise<T | undefined> {
  const options = { fieldSelector: `metadata.name=${name}`, signal: AbortSignal.timeout(timeoutMs) }
  for await (const event of resource.watch(options))
    if ((event.type === 'ADDED' || event.type === 'MODIFIED') && isReady(event.object)) return event.object
  return undefined
}
