/** What each node reports about its BGP sessions. */
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'

/** Of a Node: its sessions as JSON. It is written only when one of them changes. */
export const sessionsAnnotation = 'skein.local/bgp-sessions'

export interface Session {
  peer: string
  address: string
  state: 'established' | 'connecting' | 'down' | 'unknown'
  bfd?: 'up' | 'down'
  /** Why it is not established, and what to do. */
  problem?: string
  /** It was lost twice within the last hour. */
  isFlapping?: true
}

export function sessionsOf({ metadata, status }: Node): Session[] {
  const isSilent = status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'Unknown')
  try {
    const sessions = (JSON.parse(metadata?.annotations?.[sessionsAnnotation] ?? '[]') as Session[]).filter(
      ({ peer, address, state, problem = '', bfd = '' }) =>
        [peer, address, state, problem, bfd].every((text) => typeof text === 'string'),
    )
    return isSilent
      ? sessions.map(({ peer, address }) => ({ peer, address, state: 'unknown', problem: 'the node is unreachable' }))
      : sessions
  } catch {
    // Somebody else has written the annotation. The node corrects it.
    return []
  }
}

/** The session that a selected node should have with a peer. */
export function sessionWith(node: Node | undefined, { name, address }: { name: string; address: string }): Session {
  const problem = 'the node has not reported yet; if this lasts, run skein bgp enable'
  return (
    sessionsOf(node ?? {}).find((one) => one.peer === name && one.address === address) ?? {
      peer: name,
      address,
      state: 'unknown',
      problem,
    }
  )
}

export const stateText = ({ state, isFlapping }: Session): string => (isFlapping ? `${state}, flapping` : state)
