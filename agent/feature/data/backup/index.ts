export { saveEncryptedSnapshot } from './archive/snapshot.ts'
export { takeSnapshotCall } from './rpc.ts'
