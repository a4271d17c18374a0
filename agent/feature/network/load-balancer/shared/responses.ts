/** The fields of `pool-list` that the view reads. */
export interface PoolsInUse {
  pools: { name: string; addresses: string[]; fault?: string }[]
  addresses: { address: string; pool?: string; services: string[]; node?: string; isRouted?: true }[]
}
