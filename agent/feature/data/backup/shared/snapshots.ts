/** A line of `skein snapshot list`. */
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

export const sizeText = (bytes: number): string =>
  bytes < 1e9 ? `${(bytes / 1e6).toFixed(2)} MB` : `${(bytes / 1e9).toFixed(2)} GB`
