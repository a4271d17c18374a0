/** What other features need of volumes even in a cluster that has none. */

export { undeleteWith } from './control/undelete.ts'
export { isPrunedByDefault } from './flux-pruning.ts'
export { volumeRollbackObstacle } from './mirror/from-drbd/rollback.ts'
export { awaitedOrphan, awaitsOrphanAnnotation, type Orphan } from './shared/awaited-orphan.ts'
