/** A line of `skein backup list`. */
export interface Listed {
  name: string
  taken: string
  sizeBytes: number
  nodes: string[]
  destinations: string[]
}

export interface Listing {
  snapshots: Listed[]
  /** One message for each node or destination that could not be read or written. */
  problems: string[]
  /** How many of the problems only say that a node did not respond. Absent if none. */
  silentNodes?: number
}
