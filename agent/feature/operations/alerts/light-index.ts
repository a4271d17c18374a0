/** What the command line needs, without the diagnoses. */
export { acknowledgementsIn, acknowledgementsName, type WarningSelector } from './acknowledgement.ts'
export { acknowledgeCall, unacknowledgeCall } from './rpc.ts'
