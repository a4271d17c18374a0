import { isAbsolute } from 'node:path'
import { anyText, each, flag, flagGroup, listFlag, OptionError } from '../../../framework/flags.ts'
import { type Address, parseAddress } from './destination/address.ts'

export const backupFlags = flagGroup({
  snapshots: flagGroup(
    {
      destinations: listFlag('--snapshots <destination...>', {
        help: "destinations for the cluster's backups: /FOLDER, sftp://USER@HOST/FOLDER, s3://BUCKET/PREFIX",
        default: [],
        parse: each(destination),
      }),
      credentialsFile: flag('--snapshots-credentials <file>', {
        help: 'file with the credentials for the SFTP or S3 server, as lines NAME=VALUE',
        parse: anyText,
      }),
    },
    (snapshots) => {
      const areLocal = snapshots.destinations.every(({ kind }) => kind === 'folder')
      if (areLocal || isAbsolute(snapshots.credentialsFile ?? '')) return snapshots
      throw new OptionError('--snapshots: SFTP and S3 need --snapshots-credentials, with a path that begins with /')
    },
  ),
})

/** The error does not repeat the text, which may contain a password. */
function destination(text: string, flag: string): Address {
  try {
    return parseAddress(text)
  } catch (error) {
    throw new OptionError(`${flag}: ${(error as Error).message}`)
  }
}
