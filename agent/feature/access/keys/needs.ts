import type { TokenKeys } from '../../../../api/auth/token-keys.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import type { RunningNode } from '../../../framework/feature.ts'
import type { UserCertificates } from '../users/index.ts'

export interface Needs {
  liveKeyring: LiveKeyring
  tokenKeys: TokenKeys
  userCertificates: UserCertificates
  mesh: Mesh
  cluster: OpenCluster
  localApi: LocalApi
  running: RunningNode
  log: Logger
}
