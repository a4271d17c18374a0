/** The automatic unlock methods. The recovery key always works in addition. */
export const methods = ['neighbour', 'cluster', 'tpm', 'file'] as const
export type Method = (typeof methods)[number]

/** On the Node of an encrypted server: its `Unlocker` list as JSON. */
export const lockAnnotation = 'skein.local/unlocked-by'

export interface Unlocker {
  method: Method
  /** The node that holds the share, or the key file. */
  source?: string
}

export const unlockerText = ({ method, source }: Unlocker): string => (source ? `${method} (${source})` : method)

/** Undefined for a node that is not encrypted. */
export function unlockersOf(annotations: Record<string, string> | undefined): Unlocker[] | undefined {
  try {
    const listed: Unlocker[] = JSON.parse(annotations?.[lockAnnotation] ?? '')
    return listed.filter(({ method, source = '' }) => methods.includes(method) && typeof source === 'string')
  } catch {
    // Absent, or edited by hand.
    return undefined
  }
}
