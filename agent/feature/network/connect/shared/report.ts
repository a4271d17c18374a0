export interface SessionSummary {
  /** The ID of the profile. */
  id: string
  user: string
  node: string
  /** The client's address. Absent behind a relay. */
  address?: string
  sinceMs: number
  connections: number
  sentBytes: number
  receivedBytes: number
}

export interface ProfileSummary {
  /** The ID of its certificate, as in `skein user list`. */
  id: string
  user: string
  /** The state of its certificate. */
  state: string
  expiresMs: number
}

export interface ConnectReport {
  profiles: ProfileSummary[]
  sessions: SessionSummary[]
  /** Nodes whose sessions are missing from the list. */
  unreachableNodes: string[]
}
