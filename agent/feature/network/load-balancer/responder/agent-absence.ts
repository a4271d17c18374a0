/** What a responder may still announce while its agent is away. Pure. */
import type { Candidacy } from '../election/election.ts'

/** A working agent touches its order every 3 s. */
const silenceMs = 20_000
/** After this time without the agent, its rules count as outdated, and a working node soon takes the addresses. */
export const impairedAfterMs = 50_000
/** After this time, the addresses may belong to somebody else, so even the only candidate gives them up. */
export const abandonedAfterMs = 3_600_000

export type AgentState = 'present' | 'absent' | 'outdated' | 'abandoned'

/** @param silentMs the time since the agent last touched its order */
export function agentStateOf(isRunning: boolean, silentMs: number): AgentState {
  if (silentMs >= abandonedAfterMs) return 'abandoned'
  if (silentMs >= impairedAfterMs) return 'outdated'
  return isRunning && silentMs < silenceMs ? 'present' : 'absent'
}

/** Pods, the proxy and the kernel's rules serve without the agent. The API does not. */
export function wishDuring(state: AgentState, wish: Candidacy, apiAddresses: readonly string[]): Candidacy {
  if (state === 'present') return wish
  if (state === 'abandoned' || apiAddresses.includes(wish.address))
    return { ...wish, canServe: false, mayStandIn: false }
  return state === 'outdated' ? { ...wish, weight: 0, isImpaired: true } : wish
}
