import { stateKeys } from '../../../mesh/identity/member.ts'
import type { Attempt, Membership } from '../../../mesh/identity/membership.ts'
import type { Precondition } from '../../../mesh/store/store.ts'
import { AdminRefusal } from '../../framework/admin-rpc.ts'

export interface VoteHandover {
  membership: Membership
  /** The keys of the present voters. */
  voters(): readonly string[]
  /** `Consensus.onCheck`. */
  onCheck(listener: () => void): () => void
  waitMs?: number
}

/** Whether a node that is no longer a member is still a voter. */
const isPending = ({ membership, voters }: VoteHandover): boolean => voters().some((key) => !membership.member(key))

/** A write with these preconditions fails if a voter has been removed since. No handover may be pending. */
function votersRemain({ membership, voters }: VoteHandover): Precondition[] {
  const keys = voters().map((voter) => stateKeys.name(membership.member(voter)!.name))
  return keys.map((key) => ({ key, revision: membership.revisionOf(key) }))
}

async function hasEnded(handover: VoteHandover, endMs: number): Promise<boolean> {
  if (isPending(handover) && performance.now() < endMs) {
    const { promise, resolve } = Promise.withResolvers<void>()
    const timer = setTimeout(resolve, endMs - performance.now())
    const unlisten = handover.onCheck(() => isPending(handover) || resolve())
    await promise
    clearTimeout(timer)
    unlisten()
  }
  return !isPending(handover)
}

/**
 * A removed voter counts for the quorum until it has handed over its vote. So a removal begins only after the previous
 * one has ended, and returns when its server can be switched off. Otherwise it returns a warning.
 * @param prepare runs when it is this removal's turn, and returns the attempt that removes the member
 */
export async function removeInTurn(
  handover: VoteHandover,
  message: string,
  prepare: () => Promise<() => Attempt<unknown>>,
): Promise<string[]> {
  const { membership, waitMs = 20_000 } = handover
  const endMs = performance.now() + waitMs
  for (let isRemoved = false; !isRemoved;) {
    if (!(await hasEnded(handover, endMs)))
      throw new AdminRefusal(
        'nothing was changed, because a node that was removed earlier still votes: keep its server running, and repeat the command when skein node voters lists only members',
      )
    const remove = await prepare()
    // Another removal may be under way, also on another node. The store lets only one of them through.
    isRemoved = await membership.change(message, () => {
      if (isPending(handover)) return { value: false }
      const attempt = remove()
      if (!('changes' in attempt)) return { value: true }
      return { ...attempt, preconditions: [...attempt.preconditions, ...votersRemain(handover)], value: true }
    })
  }
  return (await hasEnded(handover, performance.now() + waitMs))
    ? []
    : ['the removed node still votes: keep its server running until skein node voters lists only members']
}
