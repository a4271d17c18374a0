import type { Logger } from '../logger/logger.ts'
import type { Pairing } from '../raft/configuration.ts'
import type { NodeId } from '../raft/entry.ts'

/** Decides which of two voters continues alone. */
export interface Arbiter {
  /** Recorded in each pairing. It changes whenever the arbiter may have forgotten a grant. */
  readonly name: string
  /** For how long its response has been overdue. */
  readonly silentForMs: number
  /** It may grant nothing to a server that boots while its partner is off. */
  readonly needsBothAtBoot?: boolean
  /** Its latest grant, as far as this node knows. */
  readonly grant?: Grant | undefined
  /** Whether this node may take over. Rejects if the arbiter does not respond. */
  claim(claim: Claim): Promise<boolean>
}

export interface Claim {
  pairing: Pairing
  claimant: NodeId
  partner: NodeId
  /** By the monotonic clock: when the two last worked together. Undefined if they have not since this node started. */
  contactMs: number | undefined
}

/** All that a witness stores about one log. */
export interface Grant {
  pairing: number
  to: NodeId
}

/** The name of the arbiter that each server consults by itself. It can grant a pairing to both. */
export const routerArbiter = 'router'

/** @param hasOutlived whether the partner is silent to ARP, and the router has responded ever since that contact */
export function createRouterArbiter(hasOutlived: (partner: NodeId, contactMs: number) => boolean): Arbiter {
  return {
    name: routerArbiter,
    silentForMs: 0,
    needsBothAtBoot: true,
    claim: async ({ partner, contactMs }) => contactMs !== undefined && hasOutlived(partner, contactMs),
  }
}

/** An unknown or silent arbiter grants nothing. */
export async function askArbiter(arbiter: Arbiter | undefined, claim: Claim, log: Logger): Promise<boolean> {
  const isGranted = await arbiter
    ?.claim(claim)
    .catch(({ message }: Error) => log.debug('the arbiter does not respond', { error: message }))
  return isGranted === true
}

/** What the witness must have on disk before it agrees. Undefined if it must refuse. */
export function grantAfter(last: Grant | undefined, wanted: Grant): Grant | undefined {
  if (last === undefined || wanted.pairing > last.pairing) return wanted
  return wanted.pairing === last.pairing && wanted.to === last.to ? last : undefined
}
