/** Identifies the log that a node takes part in. */
export interface LogIdentity {
  /** The cluster's id. It is not secret. */
  cluster: string
  /** The generation of the operations core. `recover` and `restore` increment it. */
  generation: number
  /** Tells two restores with the same generation apart. Absent if the keyring is from an earlier release. */
  lineage?: string
}

/** The first byte of a handshake. JSON follows, and fields may only be added. */
const format = 1

export function encodeHandshake({ cluster, generation, lineage }: LogIdentity): Uint8Array {
  // Release 0.6.0 needs both flags to send bundles and slow heartbeats.
  const handshake = { cluster, generation, lineage, takesBundles: true, isQuiet: true }
  const body = new TextEncoder().encode(JSON.stringify(handshake))
  const bytes = new Uint8Array(body.byteLength + 1)
  bytes[0] = format
  bytes.set(body, 1)
  return bytes
}

/** Returns undefined for a malformed handshake. */
export function decodeHandshake(bytes: Uint8Array): LogIdentity | undefined {
  if (bytes[0] === undefined || bytes[0] < format) return undefined
  try {
    const text = new TextDecoder().decode(bytes.subarray(1))
    const { cluster, generation, lineage } = JSON.parse(text) as Partial<LogIdentity>
    if (typeof cluster !== 'string' || !Number.isSafeInteger(generation)) return undefined
    return { cluster, generation: generation!, lineage }
  } catch {
    return undefined
  }
}

/** The reason why two nodes must not exchange log data, or undefined if they may. */
export function mismatch(own: LogIdentity, theirs: LogIdentity | undefined): string | undefined {
  if (theirs === undefined) return 'it did not greet as a node of ours does'
  if (theirs.cluster !== own.cluster)
    return `its log is of cluster ${theirs.cluster.slice(0, 80)}, ours of ${own.cluster}`
  if (theirs.generation === own.generation) {
    const isOther = own.lineage !== undefined && theirs.lineage !== undefined && own.lineage !== theirs.lineage
    return isOther
      ? 'its log is from another restore or recovery of this cluster: one node has to join again'
      : undefined
  }
  const [behind, what] =
    theirs.generation < own.generation ? ['its', 'it has to join again'] : ['our', 'this node has to join again']
  const numbers = `its generation is ${theirs.generation}, ours ${own.generation}`
  return `${behind} log is from before the cluster was restored or recovered (${numbers}): ${what}`
}
