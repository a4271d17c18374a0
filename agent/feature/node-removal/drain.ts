import type { Client } from '../../../api/client/client.ts'
import { isReason } from '../../../api/object/api-error.ts'
import { isPinnedTo } from '../../../api/object/pinned-volume.ts'
import { persistentvolumes, pods } from '../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'

const ownerOf = ({ metadata }: Pod) => metadata?.ownerReferences?.find(({ controller }) => controller)
const podText = ({ metadata }: Pod) => `pod ${metadata?.namespace}/${metadata?.name}`

/** DaemonSet pods, static pods and finished pods stay until the Node object is deleted. */
function hasToLeave(pod: Pod): boolean {
  if (ownerOf(pod)?.kind === 'DaemonSet' || pod.metadata?.annotations?.['kubernetes.io/config.mirror']) return false
  return pod.metadata?.deletionTimestamp !== undefined || !['Succeeded', 'Failed'].includes(pod.status?.phase ?? '')
}

async function leavingPods(client: Client, node: string): Promise<Pod[]> {
  return (await client.resource(pods).list({ fieldSelector: `spec.nodeName=${node}` })).items.filter(hasToLeave)
}

/** What a drain cannot move to another node, one phrase for each pod and volume. */
export async function immovableOn(client: Client, node: string): Promise<string[]> {
  const bare = (await leavingPods(client, node)).filter((pod) => !ownerOf(pod) && !pod.metadata?.deletionTimestamp)
  const { items } = await client.resource(persistentvolumes).list()
  const claims = items.flatMap((volume) =>
    isPinnedTo(volume, node) && volume.status?.phase !== 'Released' ? (volume.spec?.claimRef ?? []) : [],
  )
  return [
    ...claims.map(({ namespace, name }) => `the local volume of PVC ${namespace}/${name}`),
    ...bare.map((pod) => `${podText(pod)} (no controller would replace it)`),
  ]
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
