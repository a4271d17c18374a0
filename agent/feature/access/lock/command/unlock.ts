import { resolve } from 'node:path'
import { tryLockDirectory } from '../../../../../mesh/concurrency/directory-lock.ts'
import { realPathOf } from '../../../../cluster/node-record.ts'
import {
  declareRecoveryKey,
  type RecoveryFlags,
  readRecoveryKey,
} from '../../../../framework/command/recovery-input.ts'
import { declareDataDirectory, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { type CommandContext, CommandError, type CommandModule } from '../../../../framework/command.ts'
import { isLocked } from '../../../../framework/data-directory.ts'
import { convert, type Opening, openVolumeDirectories } from '../boot/open-directories.ts'
import { isOpen, mountEncrypted } from '../disk/mounting.ts'
import { openRecoverySlot, previousKeysOf } from '../method/wrapping.ts'
import { installDiskKey, settleKeyFolder } from '../state/disk-key.ts'
import { bootFile, hasHeader, readHeader } from '../state/header.ts'
import { readVolumeSlot } from '../state/volume-slot.ts'

export const command: CommandModule<RunningNodeFlags & RecoveryFlags> = {
  isLocal: true,
  description:
    'A node that waits for its key then starts. The data stays unlocked until the next boot. On an unlocked node, the command only checks the recovery key.',
  examples: {
    'skein unlock': 'Ask for the recovery key, and unlock this node.',
    'skein unlock --data-dir /mnt/old/var/lib/skein': 'Read the disk of a broken server.',
    'skein unlock --data-dir /mnt/volumes': 'Read a second disk of volumes whose data directory is lost.',
  },
  declare(command) {
    declareDataDirectory(command)
    declareRecoveryKey(command)
  },
  async run(flags, _args, context) {
    if (process.getuid!() !== 0) throw new CommandError('run skein unlock as root, for example with sudo')
    const root = realPathOf(resolve(flags.dataDir))
    const wasLocked = !isOpen(root)
    const volumeSlot = readVolumeSlot(root)
    if (volumeSlot !== undefined) {
      const key = openRecoverySlot(volumeSlot, await readRecoveryKey(flags))
      if (!isOpen(root)) mountEncrypted(root, key)
      return report(root, wasLocked, context)
    }
    if (!hasHeader(root) && !isLocked(root))
      throw new CommandError(`${root} is not encrypted: there is nothing to unlock`)
    const header = await readHeader(root)
    const key = openRecoverySlot(header.recovery, await readRecoveryKey(flags))
    // A waiting node holds this, and mounts the data itself.
    using exclusive = tryLockDirectory(bootFile(root, ''))
    const opens = exclusive !== undefined && !isOpen(root)
    if (opens) await settleKeyFolder(root, header.keyId)
    await installDiskKey(root, key)
    if (opens) {
      const opening: Opening = {
        root,
        key,
        previousKeys: previousKeysOf(header, key),
        wipes: header.wipes,
        log: context.log,
        signal: new AbortController().signal,
        step() {},
      }
      if (await convert(root, opening)) mountEncrypted(root, key, opening.previousKeys)
      await openVolumeDirectories(header.directories, opening)
    }
    return report(root, wasLocked, context)
  },
}

function report(root: string, wasLocked: boolean, { print, output }: CommandContext): number {
  const text = wasLocked ? `${root} is unlocked` : `the recovery key is correct; ${root} was already unlocked`
  print(output === 'json' ? JSON.stringify({ dataDirectory: root, wasLocked }) : text)
  return 0
}
