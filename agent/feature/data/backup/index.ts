export { saveEncryptedSnapshot } from './archive/snapshot.ts'
export { takeSnapshotCall } from './rpc.ts'
export { volumeBackupSubcommands } from './volume/command/subcommands.ts'
