/** Asks the site's other nodes for their stance. */

import type { BranchContext } from './context.ts'
import type { Neighbour } from './election.ts'
import { Session } from './session.ts'

const connectTimeoutMs = 1500

export function neighbourKeys({ siteMembers, self }: BranchContext): string[] {
  return [...siteMembers()].filter((key) => key !== self.key)
}

/** Undefined if the peer is unreachable. */
export function connect({ transport, quorum }: BranchContext, peer: string): Promise<Session | undefined> {
  return transport.connect(peer, connectTimeoutMs).then(
    (connection) => new Session(connection, peer, quorum),
    () => undefined,
  )
}

export async function ask(context: BranchContext, key: string): Promise<Neighbour | undefined> {
  const session = await connect(context, key)
  session?.send({ type: 'hello' })
  // A peer that fails to respond is as good as unreachable.
  const response = await session?.receive('stance').catch(() => undefined)
  session?.close()
  return response && { ...response, key }
}

/** The neighbours that respond. */
export async function survey(context: BranchContext, keys = neighbourKeys(context)): Promise<Neighbour[]> {
  const found = (await Promise.all(keys.map((key) => ask(context, key)))).filter((each) => each !== undefined)
  if (found.length === keys.length) return found
  // The responses have aged during the wait for the silent nodes.
  const responding = found.map(({ key }) => key)
  return survey(context, responding)
}
