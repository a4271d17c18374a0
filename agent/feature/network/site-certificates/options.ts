import type { Client } from '../../../../api/client/client.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { KeyedCertificate } from '../../../../mesh/identity/certificate.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'

export interface CertificateOptions {
  client: Client
  /** The cluster CA, from which the CA for sites is derived. */
  authority: KeyedCertificate
  clusterDomain: string
  nodeNames(): string[]
  /** The mesh addresses of this node and of the nodes linked to it. */
  linkedAddresses(): string[]
  /** A practice cluster places no ACME orders, which write DNS records and use up the original's rate limits. */
  isPractice?: boolean
  clock: Clock
  log: Logger
}
