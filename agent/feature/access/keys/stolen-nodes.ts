/** Removes the nodes that `--stolen` names. */
import { nodeDataCall, removeNodeCall } from '../../../cluster/rpc.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import type { Needs } from './needs.ts'
import type { RotateRequest } from './rpc.ts'

const handoverMs = 15_000

/** A removal cannot be undone, and the name of a connected node may be a typing error. */
export async function assertNoneInUse({ cluster, mesh, running }: Needs, names: readonly string[]): Promise<void> {
  for (const name of names) {
    const key = cluster.membership.nodeNamed(name)?.key
    if (!mesh.links.status().some(({ peer, state }) => peer === key && state === 'connected')) continue
    const [data] = (await running.admin.call(nodeDataCall, { name })) ?? []
    if (data === undefined) continue
    throw new AdminRefusal(
      `nothing was changed, because ${name} is connected and has ${data}: check the name, then add --force to give that data up`,
    )
  }
}

/**
 * Removes the nodes, and then starts the rotation: a silent member would keep the feature level from being raised. Returns
 * the warnings of the removals.
 */
export async function afterRemoval(node: Needs, request: RotateRequest, start: () => Promise<void>): Promise<string[]> {
  const removed: string[] = []
  const warnings: string[] = []
  try {
    for (const name of request.stolen) {
      warnings.push(...((await node.running.admin.call(removeNodeCall, { name, force: true }))?.warnings ?? []))
      removed.push(name)
    }
    await untilMemberLeads(node)
    await start()
    return warnings
  } catch (error) {
    if (removed.length === 0) throw error
    const failure = `${removed.join(', ')} was removed, but its keys are still valid: ${(error as Error).message}`
    throw new AdminRefusal([failure, `then run ${remainingCommand(request, removed)}`, ...warnings].join('; '))
  }
}

function remainingCommand(
  { stolen, sinceMs, retireAfterMs, recoveryPublicKey }: RotateRequest,
  removed: string[],
): string {
  const words = [`skein keys rotate --exposed --since ${new Date(sinceMs!).toISOString()}`]
  for (const name of stolen) if (!removed.includes(name)) words.push(`--stolen ${name}`)
  if (retireAfterMs !== undefined) words.push(`--retire-after ${Math.ceil(retireAfterMs / 1000)}s`)
  if (recoveryPublicKey !== undefined) words.push('--recovery-key-file NEW_FILE')
  return words.join(' ')
}

/** A removed leader hands over within seconds. After the deadline, the next step reports what is wrong. */
async function untilMemberLeads({ cluster, mesh }: Needs): Promise<void> {
  const deadlineMs = mesh.clock.monotonicMs() + handoverMs
  const isLed = () => cluster.membership.member(mesh.consensus.status.leader ?? '') !== undefined
  while (!isLed() && mesh.clock.monotonicMs() < deadlineMs) await Bun.sleep(200)
}
