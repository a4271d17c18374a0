import type { Client } from '../../../../api/client/client.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { persistentvolumes, pods } from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { hasToLeave, immovable, isBare, podText } from './shared/leaving.ts'

async function leavingPods(client: Client, node: string): Promise<Pod[]> {
  return (await client.resource(pods).list({ fieldSelector: `spec.nodeName=${node}` })).items.filter(hasToLeave)
}

export async function immovableOn(client: Client, node: string): Promise<string[]> {
  return immovable(node, await leavingPods(client, node), (await client.resource(persistentvolumes).list()).items)
}

/** Nothing would replace the pod, so it outlasts an absence of its node that is longer than the default five minutes. */
async function tolerateAbsence(client: Client, pod: Pod, seconds: number): Promise<void> {
  const tolerations = pod.spec!.tolerations?.map((one) =>
    /^node\.kubernetes\.io\/(not-ready|unreachable)$/.test(one.key ?? '') && one.tolerationSeconds === 300
      ? { ...one, tolerationSeconds: seconds }
      : one,
  )
  if (Bun.deepEquals(tolerations, pod.spec!.tolerations)) return
  const { name = '', namespace, resourceVersion } = pod.metadata!
  const patch = { metadata: { resourceVersion }, spec: { tolerations } }
  await client.resource(pods, namespace).patch(name, patch, { type: 'merge' })
}

/**
 * Requests the eviction of the node's pods. Returns one phrase for each pod that was still there.
 * @param absenceMs for a node that returns within this time. Its pods without a controller then stay, if their budgets allow a disruption.
 */
export async function evictPods(client: Client, node: string, absenceMs?: number): Promise<string[]> {
  const remaining: string[] = []
  for (const pod of await leavingPods(client, node)) {
    const { name = '', namespace, uid, deletionTimestamp } = pod.metadata!
    const stays = absenceMs !== undefined && isBare(pod)
    const eviction = {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { name, namespace },
      deleteOptions: { preconditions: { uid }, ...(stays && { dryRun: ['All'] }) },
    }
    try {
      if (!deletionTimestamp) await client.resource(pods, namespace).createSubresource(name, 'eviction', eviction)
      if (stays) await tolerateAbsence(client, pod, absenceMs / 1000)
      else remaining.push(podText(pod))
    } catch (error) {
      if (isReason(error, 'NotFound')) continue
      if (!isReason(error, 'TooManyRequests') && !isReason(error, 'Conflict')) throw error
      remaining.push(`${podText(pod)} (${(error as Error).message})`)
    }
  }
  return remaining
}
