/** The two kinds of migration. Each is one-way and idempotent, and has a test on recorded data of the release that needs it. */

import type { Client } from '../../api/client/client.ts'
import type { ClusterView } from '../../api/resource/definition.ts'
import type { Keyring } from '../../mesh/identity/keyring.ts'
import type { NodeKey } from '../../mesh/identity/node-key.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import type { Store } from '../../mesh/store/store.ts'
import type { DataDirectory } from '../framework/data-directory.ts'

export interface MigratedNode {
  directory: DataDirectory
  nodeKey: NodeKey
  keyring: Keyring
  log: Logger
}

/**
 * Runs at each start of a full peer, before its store opens. It must survive a power cut at any moment, and the previous release must
 * be able to open the result.
 */
export interface FileMigration {
  name: string
  migrateFiles(node: MigratedNode): Promise<void>
}

export interface MigratedCluster {
  /** This node's replica, which needs no quorum. */
  view: ClusterView
  /** For the writes. Admission does not check them. */
  client: Client
  /** For keys that the API does not serve. */
  store: Store
  nodeName: string
  directory: DataDirectory
  /** Until the upgrade is confirmed, nodes of the previous release may run, and must be able to read every write. */
  isConfirmed: boolean
}

export type Write = () => Promise<unknown>

/** Runs at each start of a full peer before its features, and again when the upgrade is confirmed. */
export interface ObjectMigration {
  name: string
  /** ConfigMaps in kube-system. A change of one, for example by GitOps, repeats the migration while the node runs. */
  watchedConfigMaps?: readonly string[]
  /**
   * Returns the writes that are still missing, in order, and changes nothing itself. Several nodes may run them at once, so an update
   * names the resourceVersion that it is based on. After a failed write, the plan is made again.
   */
  plan(cluster: MigratedCluster): Write[] | Promise<Write[]>
  /**
   * Names the objects that would stop working, each with a remedy. They end the trial of `skein upgrade` before any migration has
   * written. An upgrade by hand and a restore continue, and log them.
   */
  objections?(cluster: MigratedCluster): string[] | Promise<string[]>
}

export type Migration = FileMigration | ObjectMigration
