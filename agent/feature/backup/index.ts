export { volumeBackupSubcommands } from './volume/command/subcommands.ts'
