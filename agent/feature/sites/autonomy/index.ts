export type { ApiServers } from './api/api-servers.ts'
export { defaultSitePort } from './flags.ts'
export { journalRecordName } from './record/encrypted-rules.ts'
export { decodeRecord } from './record/record.ts'
