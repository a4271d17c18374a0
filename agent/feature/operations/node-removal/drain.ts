import type { Client } from '../../../../api/client/client.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { persistentvolumes, pods } from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { hasToLeave, immovable, podText } from './shared/leaving.ts'

async function leavingPods(client: Client, node: string): Promise<Pod[]> {
  return (await client.resource(pods).list({ fieldSelector: `spec.nodeName=${node}` })).items.filter(hasToLeave)
}

export async function immovableOn(client: Client, node: string): Promise<string[]> {
  return immovable(node, await leavingPods(client, node), (await client.resource(persistentvolumes).list()).items)
}

/** Requests the eviction of the node's pods. Returns one phrase for each pod that was still there. */
export async function evictPods(client: Client, node: string): Promise<string[]> {
  const remaining: string[] = []
  for (const pod of await leavingPods(client, node)) {
    const { name = '', namespace, uid, deletionTimestamp } = pod.metadata!
    const eviction = {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { name, namespace },
      deleteOptions: { preconditions: { uid } },
    }
    try {
      if (!deletionTimestamp) await client.resource(pods, namespace).createSubresource(name, 'eviction', eviction)
      remaining.push(podText(pod))
    } catch (error) {
      if (isReason(error, 'NotFound')) continue
      if (!isReason(error, 'TooManyRequests') && !isReason(error, 'Conflict')) throw error
      remaining.push(`${podText(pod)} (${(error as Error).message})`)
    }
  }
  return remaining
}
