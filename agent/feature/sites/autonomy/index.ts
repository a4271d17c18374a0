export { journalRecordName } from './record/encrypted-rules.ts'
export { decodeRecord } from './record/record.ts'
