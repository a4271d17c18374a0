/** Decides which writes may add to the stored objects once those have reached their limit. Pure. */

/** The sizes of all objects, uncompressed. */
export interface ObjectSizes {
  readonly totalBytes: number
  readonly namespaceBytes: ReadonlyMap<string, number>
}

export interface Growth {
  /** Empty for a cluster-scoped object. */
  namespace: string
  resource: string
  bytes: number
  writer: 'controller' | 'administrator' | 'client'
}

/** Enough to remove a finalizer or to cordon a node. */
export const smallWriteBytes = 1024
/** Enough for a status, a quota or an upgrade. */
const managementWriteBytes = 64 * 1024
/** Multiples of the limit: up to the first, anybody may make small writes. The second is the end of the reserve. */
const [smallWritesUntil, reserveUntil] = [1.04, 1.1]
/** As a part of the limit: what controllers may add to any namespace, so that they can still replace its pods. */
const controllersPart = 0.02

/** An administrator needs these to end a shortage. */
export const isManagement = (namespace: string, resource: string): boolean =>
  namespace === '' || resource === 'resourcequotas' || resource === 'limitranges'

export class ObjectShares {
  readonly #sizes: ObjectSizes
  /** The namespaces' sizes when the shortage was first seen. */
  #baseline: Map<string, number> | undefined

  constructor(sizes: ObjectSizes) {
    this.#sizes = sizes
  }

  /** An equal part of the limit. */
  shareBytes(limitBytes: number): number {
    return limitBytes / Math.max(1, this.#sizes.namespaceBytes.size)
  }

  /** There is room again. */
  reset(): void {
    this.#baseline = undefined
  }

  /** To be asked only while the objects exceed the limit. */
  allows({ namespace, resource, bytes, writer }: Growth, limitBytes: number): boolean {
    const { totalBytes, namespaceBytes } = this.#sizes
    this.#baseline ??= new Map(namespaceBytes)
    const ownBytes = (namespaceBytes.get(namespace) ?? 0) + bytes
    const grownBytes = ownBytes - (this.#baseline.get(namespace) ?? 0)
    if (writer === 'controller') {
      // No tenant can create objects in these places.
      if (namespace === '' || namespace === 'kube-system' || namespace === 'kube-node-lease') return true
      if (grownBytes <= limitBytes * controllersPart) return true
    }
    if (writer === 'administrator' && bytes <= managementWriteBytes && isManagement(namespace, resource)) return true
    if (bytes <= smallWriteBytes && (writer === 'administrator' || totalBytes <= limitBytes * smallWritesUntil))
      return true
    // A namespace takes at most as much of the reserve as it leaves to the others.
    return ownBytes <= this.shareBytes(limitBytes) && grownBytes <= limitBytes * reserveUntil - totalBytes - bytes
  }
}
