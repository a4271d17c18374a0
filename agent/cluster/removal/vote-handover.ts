import { AdminRefusal } from '../../framework/admin-rpc.ts'

export interface VoteHandover {
  /** Whether a node that is no longer a member is still a voter. */
  isPending(): boolean
  waitMs?: number
}

async function hasEnded({ isPending, waitMs = 20_000 }: VoteHandover): Promise<boolean> {
  for (const endMs = performance.now() + waitMs; isPending(); await Bun.sleep(100)) {
    if (performance.now() >= endMs) return false
  }
  return true
}

/**
 * A removed voter counts for the quorum until it has handed over its vote. So a removal begins only after the previous
 * one has ended, and returns when its server can be switched off. Otherwise it returns a warning.
 */
export async function removeInTurn(handover: VoteHandover, remove: () => Promise<unknown>): Promise<string[]> {
  if (!(await hasEnded(handover)))
    throw new AdminRefusal(
      'nothing was changed, because a node that was removed earlier still votes: keep its server running, and repeat the command when skein node voters lists only members',
    )
  await remove()
  return (await hasEnded(handover))
    ? []
    : ['the removed node still votes: keep its server running until skein node voters lists only members']
}
