import type { Client } from '../../../../../api/client/client.ts'
import { isReason } from '../../../../../api/object/api-error.ts'
import type { VolumeSpec } from '../../../../../api/object/volume-kind.ts'
import { poddisruptionbudgets, pods } from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { controllerOf, isDeleting, nameOf, uidOf } from '../../../../control/object/meta.ts'
import { isReady } from '../../../../control/object/pod.ts'
import { labelPredicate } from '../../../../control/object/selector.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import type { HeldVolume } from '../holder/plugin.ts'

type Claim = Omit<VolumeSpec['claim'], 'uid'>

async function podsUsing(client: Client, { namespace, name }: Claim, resourceVersion?: '0'): Promise<Pod[]> {
  const { items } = await client.resource(pods, namespace).list({ resourceVersion })
  return items.filter(
    ({ spec, status }) =>
      spec?.nodeName &&
      !['Succeeded', 'Failed'].includes(status?.phase ?? '') &&
      spec.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === name),
  )
}

/** The pods that use a PVC. Throws if one of them would not come back after its deletion. */
export async function replaceablePods(client: Client, claim: Claim): Promise<Pod[]> {
  const users = await podsUsing(client, claim)
  const bare = users.find((pod) => !controllerOf(pod) && !isDeleting(pod))
  if (!bare) return users
  throw new AdminRefusal(
    `the pod ${nameOf(bare)} uses the PVC, and no controller would create it again: delete it first, and create it after the conversion`,
  )
}

const budgetPatienceMs = 10 * 60_000

/**
 * The name of a PodDisruptionBudget that needs the PVC's pods until other pods are ready again. A budget that is
 * used up while all of its pods are ready would never allow the conversion, so it does not count.
 */
async function usedUpBudget(client: Client, claim: Claim): Promise<string | undefined> {
  const users = (await podsUsing(client, claim, '0')).filter((pod) => isReady(pod) && !isDeleting(pod))
  const { items } = await client.resource(poddisruptionbudgets, claim.namespace).list({ resourceVersion: '0' })
  const budget = items.find(({ spec, status }) => {
    const { currentHealthy = 0, expectedPods = 0, disruptionsAllowed = 0 } = status ?? {}
    const covered = users.filter((pod) => spec?.selector && labelPredicate(spec.selector)(pod.metadata?.labels))
    return covered.length > disruptionsAllowed && currentHealthy < expectedPods
  })
  return budget && nameOf(budget)
}

/** A series of conversions would otherwise stop a database's next member before the last one is back. */
export async function awaitBudgets(
  client: Client,
  claim: Claim,
  progress: (step: string) => void,
  signal: AbortSignal,
  patienceMs = budgetPatienceMs,
): Promise<void> {
  const deadlineMs = performance.now() + patienceMs
  for (let name = await usedUpBudget(client, claim); name; name = await usedUpBudget(client, claim)) {
    if (performance.now() >= deadlineMs)
      throw new Error(`the PodDisruptionBudget ${name} allows no disruption: repair its other pods, or change it`)
    progress(`waiting for the PodDisruptionBudget ${name}`)
    await Bun.sleep(500)
    signal.throwIfAborted()
  }
}

/**
 * Deletes the pods gracefully, and waits until nothing can write. The fence must be up, to hold back their successors.
 * @param stopServer called when the pods are gone, which need the file server of a shared volume until then
 */
export async function stopPods(
  client: Client,
  held: HeldVolume,
  signal: AbortSignal,
  stopServer?: () => Promise<void>,
): Promise<void> {
  const { claim } = held.volume.spec
  const users = await replaceablePods(client, claim)
  for (const pod of users) {
    await client
      .resource(pods, claim.namespace)
      .delete(nameOf(pod), { preconditions: { uid: uidOf(pod) } })
      .catch((error) => {
        if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
      })
  }
  const uids = new Set(users.map(uidOf))
  const graceSeconds = Math.max(0, ...users.map(({ spec }) => spec?.terminationGracePeriodSeconds ?? 30))
  const deadlineMs = performance.now() + (graceSeconds + 120) * 1000
  const untilNone = async (find: () => Promise<Pod | undefined>): Promise<void> => {
    for (let left = await find(); left; left = await find()) {
      if (performance.now() > deadlineMs) throw new Error(`the pod ${nameOf(left)} has not stopped`)
      await Bun.sleep(200)
      signal.throwIfAborted()
    }
  }
  await untilNone(async () => (await podsUsing(client, claim, '0')).find((pod) => uids.has(uidOf(pod))))
  await stopServer?.()
  // A pod that was deleted by force is only known to the worker.
  await untilNone(async () => held.users().find(({ running }) => running.length > 0)?.pod)
}
