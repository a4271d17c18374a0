export { decodeRecord } from './record/record.ts'
