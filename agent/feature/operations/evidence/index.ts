export type { FindEvidence, Findings } from './exchange.ts'
export type { Cause, Evidence } from './record.ts'
