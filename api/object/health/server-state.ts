/** The state of a server or a site as people see it. It never authorizes a takeover. */

export type ServerState = 'up' | 'starting' | 'agent-not-responding' | 'dead' | 'cut-off' | 'lost' | 'unknown'

/** Part of the JSON output of several commands: fields are only added. */
export interface ServerStatus {
  state: ServerState
  /** When the state began, as an ISO time. Absent if that is not known. */
  since?: string
  /** The observation behind the state, as a clause without a full stop. */
  evidence: string
}

/** By name. */
export interface ClusterStates {
  servers: ReadonlyMap<string, ServerStatus>
  sites: ReadonlyMap<string, ServerStatus>
}

export const stateText = (state: ServerState): string => state.replaceAll('-', ' ')

/** One line about a server or site, or no line if it is up. */
export function statusLines(name: string, status: ServerStatus | undefined): string[] {
  if (status === undefined || status.state === 'up') return []
  const since = status.since ? ` since ${status.since.slice(0, 16).replace('T', ' ')} UTC` : ''
  return [`${name}: ${stateText(status.state)}${since}; ${status.evidence}`]
}
