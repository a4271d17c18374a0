export { GuardFiles } from './guard/files.ts'
export { isSoleVoter } from './protocol/records.ts'
