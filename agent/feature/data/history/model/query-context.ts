import type { ClusterView } from '../../../../../api/resource/definition.ts'
import type { Registry } from '../../../../../api/resource/registry.ts'
import type { ReplicatedStore } from '../../../../../mesh/store/replicated/replicated.ts'
import type { Decrypt, TransactionHistory } from '../../../../../mesh/store/replicated/transaction-history.ts'
import type { AdminRegistry } from '../../../../framework/admin-rpc.ts'
import type { Peers } from '../../../../framework/peer-rpc.ts'
import type { SiteLogs } from '../../../../framework/state/site-logs.ts'
import type { FindEvidence } from '../../../operations/evidence/index.ts'
import type { ClusterVolumes, HolderReports, Undelete } from '../../volumes/index.ts'
import type { Permissions } from './permissions.ts'

/** What `skein why` needs of the running node. */
export interface OwnNode {
  name: string
  nodeCidr?: string
  admin: Pick<AdminRegistry, 'call'>
  peers?: Omit<Peers, 'links'>
  siteLogs?: SiteLogs
  /** Undefined unless the node's site is cut off and works on its branch. */
  branchView(): ClusterView | undefined
}

export interface HistorySources {
  store: ReplicatedStore
  /** For the values of `store`, in which Secrets may be encrypted. */
  decrypt?: Decrypt
  registry: Registry
  /** Lets undo and restore take volumes out of the trash. */
  clusterVolumes?: Pick<ClusterVolumes, 'list' | 'undelete'>
  /** The same for `copied` and `mirrored` volumes. */
  undeleteReplicated?: Undelete
  /** Finds orphaned images. */
  holderReports?: HolderReports
  /** Whether the cluster was ever restored or recovered, and so may have forgotten PVCs. */
  wasRestored?(): boolean
  findEvidence?: FindEvidence
  node?: OwnNode
}

/** The data and permissions for one query, whether it comes from root's commands or from the API. */
export interface QueryContext extends HistorySources {
  past: TransactionHistory
  rights: Permissions
}

export function queryContextOf(sources: HistorySources, rights: Permissions): QueryContext {
  return { ...sources, past: sources.store.past.decryptedBy(sources.decrypt), rights }
}

/** The batch size for reads: 50 MB with the largest objects. */
export const readAtOnce = 32

export function* slicesOf<T>(items: readonly T[], size = readAtOnce): Generator<T[]> {
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size)
}
