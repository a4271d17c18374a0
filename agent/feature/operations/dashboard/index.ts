export type { LoopbackDashboard } from './dashboard.ts'
export { credentialsIn, signWith } from './model/kubeconfig.ts'
export { provenText } from './model/protocol.ts'
export { provenCertificate } from './server/certificate-proof.ts'
