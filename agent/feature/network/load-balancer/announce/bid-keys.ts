import { createHmac } from 'node:crypto'

/** The key of the edge nodes' bids, and of all lists of connections. Every node can derive it from the cluster's public key, in hex. */
export const commonKeyOf = (clusterKey: string): Buffer =>
  createHmac('sha256', clusterKey).update('skein edge address bids').digest()
