import type { Client } from '../../../api/client/client.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import type { KeyedCertificate } from '../../../mesh/identity/certificate.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'

export interface CertificateOptions {
  client: Client
  /** The cluster's own; that of sites follows from it. */
  authority: KeyedCertificate
  clusterDomain: string
  nodeNames(): string[]
  clock: Clock
  log: Logger
}
