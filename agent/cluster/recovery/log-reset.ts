/** `skein node reset-log`. The log is set aside only when the other voters have every write that it holds. */
import { rm, stat } from 'node:fs/promises'
import { writePrivateFile } from '../../../mesh/identity/private-file.ts'
import { AdminRefusal } from '../../framework/admin-rpc.ts'
import type { DamageRepairSources } from './damage-repair.ts'
import { prepareEmptyState } from './next-state.ts'
import type { VoterReachability } from './rpc.ts'

/** The restart that follows the order can be refused. */
const orderValidMs = 300_000

/** These checks only spare the node a wait that cannot end. */
export async function orderReset({ directory, mesh }: DamageRepairSources, voters: VoterReachability[]): Promise<void> {
  const others = voters.filter(({ key }) => key !== mesh.links.self)
  if (others.length === 0)
    throw new AdminRefusal('nothing was changed, because this node is the only voter: add voters, or restore a backup')
  const silent = others.filter(({ answers }) => !answers).map(({ name }) => name)
  // One server of a pair continues alone.
  if (silent.length > 0 && others.length - silent.length <= voters.length / 2)
    throw new AdminRefusal(
      `nothing was changed, because the other voters have no quorum without this node: start ${silent.join(' and ')}`,
    )
  await writePrivateFile(directory.resetOrder, '')
}

/** Before the log is opened. Resolves to true if the node must restart. Another restart during the wait cancels the reset. */
export async function resetIfOrdered(
  { directory, mesh, log, isOnTrial }: DamageRepairSources,
  link: () => void,
): Promise<boolean> {
  const order = await stat(directory.resetOrder).catch(() => undefined)
  if (order === undefined) return false
  await rm(directory.resetOrder)
  if (isOnTrial || Math.abs(Date.now() - order.mtimeMs) > orderValidMs) return false
  log.warn('the reset of the log waits for a quorum of the other voters. To keep the log, restart the agent')
  link()
  await mesh.consensus.awaitOtherQuorum()
  await prepareEmptyState(directory, {})
  return true
}
