/** Creates slots, and tests them with the code that a boot uses. */

import { sign } from 'hypercore-crypto'
import { underlayOnly } from '../../../../../mesh/link/underlay-addresses.ts'
import { hostOf, isGlobal } from '../../../../../mesh/swarm/endpoint.ts'
import { UnknownPurposeError } from '../../../../../mesh/tunnel/refusal.ts'
import { readKeyFile } from '../method/key-file.ts'
import { openSlot } from '../method/open-slot.ts'
import { sealWithTpm } from '../method/tpm.ts'
import { bootKeysOf, derive, wrap } from '../method/wrapping.ts'
import type { Method } from '../shared/summary.ts'
import type { Header, Route, Slot } from '../state/header.ts'
import { type Deposit, depositCall, depositText } from '../state/peer-rpc.ts'
import type { LockContext } from './needs.ts'

/** A slot before its trial. */
export type Candidate = Omit<Slot, 'wrapped'>

const maxHolders = { neighbour: 4, cluster: 3 }

export const idOf = ({ method, holder = '' }: Candidate): string => `${method} ${holder}`

export const noHolderReason = (method: Method): string =>
  method === 'neighbour' ? 'no other node is on this local network' : 'the cluster has no full peer at another site'

/** The slots that a method should have. Present holders stay, because a holder that is off may return. */
export function candidatesFor(
  context: LockContext,
  method: Method,
  slots: readonly Slot[],
  keyFile?: string,
): Candidate[] {
  const { mesh, members } = context
  const present = slots.filter((slot) => slot.method === method)
  if (method === 'tpm') return [{ method }]
  if (method === 'file') return [{ method, source: keyFile ?? present[0]?.source }]
  const { self } = mesh.links
  const { neighbours, rendezvous, usesPublicDht = false, dhtHosts } = mesh.finding
  const isHolder = (key: string) => present.some(({ holder }) => holder === key)
  const isElsewhere = (key: string) => !neighbours.includes(key)
  const isPublic = (key: string) => members.addresses(key).udp.some((endpoint) => isGlobal(hostOf(endpoint)))
  const rank = (key: string) => (isHolder(key) ? 0 : isPublic(key) ? 1 : 2)
  const routeTo = (key: string): Route => {
    const { udp, webSocket } = underlayOnly(members.addresses(key), mesh.isInside)
    // No rendezvous responds while the line is down, but the next boot needs them.
    const known = present.find(({ holder }) => holder === key)?.route?.rendezvous ?? []
    return {
      udp,
      webSocket,
      usesPublicDht,
      ...(dhtHosts && { dhtHosts }),
      rendezvous: rendezvous.length > 0 ? rendezvous : known,
    }
  }
  return members.nodes
    .filter(({ key }) => key !== self)
    .filter(
      ({ key, role }) =>
        isHolder(key) || (method === 'neighbour' ? neighbours.includes(key) : role === 'peer' && isElsewhere(key)),
    )
    .sort((a, b) => rank(a.key) - rank(b.key) || a.number - b.number)
    .slice(0, maxHolders[method])
    .map(({ key, name }) => ({
      method,
      source: name,
      holder: key,
      ...(method === 'cluster' && { route: routeTo(key) }),
    }))
}

/** Derived, so that a repeated or interrupted deposit never invalidates a slot. */
export const shareOf = ({ bootSeed }: Header, diskKey: Buffer, candidate: Candidate): Buffer =>
  derive(diskKey, `share ${bootSeed} ${idOf(candidate)}`)

/** Returns the candidate's slot after a successful trial unlock. Rejects with the reason. */
export async function enrol(
  context: LockContext,
  header: Header,
  diskKey: Buffer,
  candidate: Candidate,
): Promise<Slot> {
  const { mesh, signal, log } = context
  const { method, holder, source } = candidate
  const keys = bootKeysOf(header)
  const present = header.slots.find((slot) => idOf(slot) === idOf(candidate) && slot.source === source)?.wrapped
  const tried = async (wrapped: string, share?: Buffer): Promise<Slot> => {
    const slot = { ...candidate, wrapped }
    const opened = await openSlot(slot, { keys, node: header.node, share, signal, log })
    if (!opened.equals(diskKey)) throw new Error('the trial unlock returned a wrong key')
    return slot
  }
  if (method === 'file') return tried(present ?? wrap(await readKeyFile(source!), diskKey))
  if (method === 'tpm') {
    const reseal = async () => tried(await sealWithTpm(diskKey))
    // A change of the Secure Boot state, or a new TPM, invalidates the slot.
    return present === undefined ? reseal() : tried(present).catch(reseal)
  }
  const share = shareOf(header, diskKey, candidate)
  const signature = sign(depositText(mesh.links.self), keys.secretKey).toString('hex')
  const held = { bootKey: keys.publicKey.toString('hex'), share: share.toString('hex'), signature }
  await depositCall.ask(mesh.tunnels, holder!, { method, held }).catch((error) => {
    throw error instanceof UnknownPurposeError ? new Error('it is still starting') : error
  })
  return tried(present ?? wrap(share, diskKey), share)
}

/** A holder that is unreachable keeps a share that no slot uses. */
export async function withdraw({ mesh }: LockContext, slots: readonly Slot[]): Promise<void> {
  await Promise.allSettled(
    slots.map(({ holder, method }) => holder && depositCall.ask(mesh.tunnels, holder, { method } as Deposit)),
  )
}
