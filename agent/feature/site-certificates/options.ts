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
  /** In the mesh, of this node and those that it has a link with. */
  linkedAddresses(): string[]
  clock: Clock
  log: Logger
}
