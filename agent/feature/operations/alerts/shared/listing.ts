export interface ReceiverListing {
  /** `told`: the texts of the open alerts that the receiver has been sent. */
  receivers: { name: string; target: string; afterMs: number; told: string[] }[]
  problems: string[]
}
