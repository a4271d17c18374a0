import type { Client } from '../../../../api/client/client.ts'
import type { EventSink } from '../../../../api/client/event/event-sink.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { KubeletDirectory } from '../../plugin/kubelet-directory.ts'
import type { ServiceAccountTokens } from './service-account-token.ts'

export interface DriverOptions {
  /** Contains one directory per pod UID. */
  directory: string
  kubelet: KubeletDirectory
  client: Client
  tokens: ServiceAccountTokens
  events: EventSink
  nodeName: string
  clock: Clock
  log: Logger
  /** Makes a pod refresh its volumes. */
  wake?(uid: string): void
}

/** The file in a pod's directory that records its CSI mounts. */
export const csiRecordsFile = 'csi.json'
