export type { ClusterVolumes } from './cluster-volumes.ts'
export { type Undelete, undeleteWith } from './control/undelete.ts'
export type { VolumeListing } from './listing.ts'
