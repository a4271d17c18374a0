export type { LoopbackDashboard } from './dashboard.ts'
export { signWith } from './model/kubeconfig.ts'
export { provenText, sessionStorageKey } from './model/protocol.ts'
export { provenCertificate } from './server/certificate-proof.ts'
