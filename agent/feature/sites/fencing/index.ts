export { GuardFiles } from './guard/files.ts'
export { guardReasons, isPinned } from './guarded-pods.ts'
export { isSoleVoter } from './protocol/records.ts'
export type { HungAgent } from './supervision.ts'
