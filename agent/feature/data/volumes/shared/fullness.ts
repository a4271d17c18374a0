export interface Fullness {
  isFull: boolean
  /** A size with room to grow, as a quantity. */
  storage: string
}

/** Undefined unless the volume is more than 90% full. */
export function fullnessOf(
  usedBytes: number,
  capacityBytes: number,
  usableBytes = capacityBytes,
): Fullness | undefined {
  if (capacityBytes <= 0 || usedBytes <= 0.9 * usableBytes) return undefined
  return { isFull: usedBytes >= 0.99 * usableBytes, storage: `${Math.ceil((1.5 * capacityBytes) / 2 ** 20)}Mi` }
}

export function enlargement(pvc: string, { storage }: Fullness): string {
  const [namespace, name] = pvc.split('/')
  const patch = JSON.stringify({ spec: { resources: { requests: { storage } } } })
  return `enlarge it with kubectl patch pvc/${name} -n ${namespace} -p '${patch}'`
}
