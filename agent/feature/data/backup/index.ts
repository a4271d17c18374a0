export { saveEncryptedSnapshot } from './archive/snapshot.ts'
export { takeSnapshot } from './take.ts'
