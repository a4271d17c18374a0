export { availabilityCall } from './rpc.ts'
export type { AvailabilityReport } from './shared/report.ts'
export { availabilityText } from './text.ts'
