export { recordIssued } from './record-issued.ts'
export { revokeCall } from './rpc.ts'
export { type CertificateSummary, shortId } from './shared/summary.ts'
export type { UserCertificates } from './user-certificates.ts'
