export type { ClusterVolumes } from './cluster-volumes.ts'
export type { VolumeListing } from './listing.ts'
