export { saveEncryptedSnapshot } from './archive/snapshot.ts'
export { takeExtraBackup, takeSnapshot } from './take.ts'
export { volumeScheduleCall } from './volume/model/rpc.ts'
export { announcedStores } from './volume/store/announcement.ts'
