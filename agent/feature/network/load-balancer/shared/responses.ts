/** The fields of `pool-list` that the view reads. */
export interface PoolsInUse {
  pools: { name: string; addresses: string[]; fault?: string }[]
  addresses: {
    address: string
    pool?: string
    services: string[]
    /** The node that announces it, if one was heard. */
    node?: string
    /** A BGPAdvertisement covers it. */
    isRouted?: true
    /** `serving`, `down`, `idle` or `unknown`, followed by a colon and the reason. */
    state?: string
  }[]
}
