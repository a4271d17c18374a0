import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { createRecoveryKey } from '../../../../mesh/identity/recovery-key.ts'
import { realPathOf } from '../../../cluster/node-record.ts'
import { recordKeyFile, writeKeyFile } from '../../../cluster/recovery-key-files.ts'
import { outputFile } from '../../../framework/command/output-file.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { declareWait } from '../../../framework/command/standard-flags.ts'
import { parseTime, timeForms } from '../../../framework/command/time.ts'
import {
  type CommandContext,
  CommandError,
  type CommandGroup,
  type Subcommand,
  usageStatus,
} from '../../../framework/command.ts'
import { dataDirectoryAt, defaultDataDirectory } from '../../../framework/data-directory.ts'
import { flagDurationMs } from '../../../framework/duration.ts'
import { chooseEntryNode } from './entry-node.ts'
import { follow } from './follow.ts'
import { finishLockout, prepareLockout } from './lockout.ts'
import { recordOwnCertificate } from './renewal.ts'
import { admitCall, keyStatusCall, type RotateRequest, retireKeysCall, rotateKeysCall } from './rpc.ts'
import { statusText } from './status-text.ts'

interface RotateFlags extends RunningNodeFlags {
  stolen?: string[]
  exposed?: boolean
  force?: boolean
  since?: string
  retireAfter?: string
  recoveryKeyFile?: string
  wait?: boolean
}

const maxRetireAfterMs = 366 * 24 * 3600_000

const rotate: Subcommand<RotateFlags> = {
  name: 'rotate',
  summary: "replace the cluster's keys while pods keep running",
  examples: {
    'skein keys rotate': 'Switch to new keys now, and retire the old keys after a day.',
    'skein keys rotate --stolen shop-3 --since 12h': 'Remove a stolen node and lock out its keys.',
    'skein keys rotate --recovery-key-file /media/usb/recovery.key': 'Also replace the recovery key.',
  },
  declare(command) {
    command
      .option(
        '--stolen <node>',
        'remove this node and lock out its keys; may be repeated',
        (name: string, names: string[] = []) => [...names, name],
      )
      .option('--force', 'with --stolen: remove a connected node even if it has the only data of a volume')
      .option('--exposed', 'lock out the old keys without removing a node; needs --since')
      .option(
        '--since <time>',
        'distrust nodes and certificates added since then; by default, when the stolen node was last online',
      )
      .option(
        '--retire-after <duration>',
        'how long the old keys stay valid; by default 24h, or 2m with --stolen or --exposed',
      )
      .option('--recovery-key-file <file>', 'create a new recovery key, and write it to this new file')
    declareWait(command, 'the new keys are in use', 'yes')
  },
  async preview(flags) {
    const isLockout = flags.stolen || flags.exposed
    const entry = isLockout && (await chooseEntryNode(flags, { avoided: flags.stolen, distrustsCache: true }))
    await askNode(flags, rotateKeysCall, { ...requestOf(flags), isDryRun: true })
    const { active } = await askNode(flags, keyStatusCall)
    return [
      ...(flags.stolen ?? []).map((name) => `permanently remove the node ${name}, with any data that only it has`),
      `replace key set ${active}; kubeconfigs and tokens that depend on it stop working when it is retired`,
      'revoke all join tokens, and make the next backup of each volume a full backup',
      ...(entry ? ['replace the certificate in your kubeconfig, and revoke its copies'] : []),
      ...(flags.recoveryKeyFile ? ['use a new recovery key for encrypted disks and new backups'] : []),
    ]
  },
  async run(flags, _, context) {
    const request = requestOf(flags)
    const isLockout = request.isExposed || request.stolen.length > 0
    if (flags.recoveryKeyFile !== undefined) assertUsable(flags, flags.recoveryKeyFile)
    if (isLockout && flags.remote?.isSocket === false)
      request.keptCertificate = await prepareLockout(flags, context, request)
    else await recordOwnCertificate(flags)
    if (flags.recoveryKeyFile !== undefined) {
      await askNode(flags, rotateKeysCall, { ...request, isDryRun: true })
      request.recoveryPublicKey = await saveRecoveryKey(resolve(flags.recoveryKeyFile))
      if (!flags.remote)
        await recordKeyFile(dataDirectoryAt(flags.dataDir), flags.recoveryKeyFile).catch(({ message }: Error) =>
          context.log.warn(`skein health cannot remind you to move the key: ${message}`),
        )
    }
    const { warnings } = await askNode(flags, rotateKeysCall, request).catch((error: Error) => {
      if (request.recoveryPublicKey === undefined) throw error
      throw new CommandError(
        `${error.message}; the key in ${flags.recoveryKeyFile} is valid only if skein keys status shows a new rotation`,
      )
    })
    for (const warning of warnings) context.log.warn(warning)
    if (flags.recoveryKeyFile !== undefined) {
      context.log.warn(
        `${flags.recoveryKeyFile} is the only copy of the new recovery key, which opens new backups and all encrypted disks: move it off this machine now, and keep any previous key for older backups`,
      )
      context.log.warn(
        'a previous recovery key still opens an encrypted disk with an earlier copy of its .skein-lock: to end that, run skein lock rotate on each encrypted node',
      )
    }
    if (flags.wait !== false) await follow(flags, context, isLockout ? 'complete' : 'switched')
    if (flags.wait !== false && request.keptCertificate) await finishLockout(flags, context)
    return printStatus(flags, context)
  },
}

const status: Subcommand<RunningNodeFlags> = {
  name: 'status',
  summary: 'show the keys of each node, and what remains to be done',
  examples: { 'skein keys status': 'Show the phase of the rotation, and who still uses the old keys.' },
  run: (flags, _, context) => printStatus(flags, context),
}

const retire: Subcommand<RunningNodeFlags & { wait?: boolean }> = {
  name: 'retire',
  summary: 'retire the old keys now, even if clients still use them',
  examples: { 'skein keys retire': 'Finish the running rotation.' },
  declare: (command) => declareWait(command, 'the old keys are retired', 'yes'),
  async preview(flags) {
    const { oldKeyUsers, rotation } = await askNode(flags, keyStatusCall)
    // The node refuses, and says why.
    if (!rotation || rotation.phase === 'complete') return []
    return ['permanently retire the old keys', ...oldKeyUsers.map((user) => `lock out ${user}`)]
  },
  async run(flags, _, context) {
    await recordOwnCertificate(flags)
    await askNode(flags, retireKeysCall)
    if (flags.wait !== false) await follow(flags, context, 'complete')
    return printStatus(flags, context)
  },
}

const admit: Subcommand<RunningNodeFlags> = {
  name: 'admit',
  summary: 'trust a quarantined node or a suspended certificate again',
  examples: { 'skein keys admit shop-7': 'Reconnect this node and give it the new keys.' },
  declare(command) {
    command.argument('<name>', "a node's name, a user's name, or a certificate's ID")
  },
  async run(flags, [name = ''], { print, output }) {
    const result = await askNode(flags, admitCall, { name })
    print(output === 'json' ? JSON.stringify(result) : `Admitted ${result.admitted.join(', ')}.`)
    return 0
  },
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [status, rotate, retire, admit] }

function requestOf({ stolen = [], exposed = false, force, since, retireAfter }: RotateFlags): RotateRequest {
  const usage = (text: string) => new CommandError(text, usageStatus)
  if (exposed && since === undefined)
    throw usage('--exposed needs --since: the earliest time at which the keys may have been copied')
  if (since !== undefined && !exposed && stolen.length === 0) throw usage('--since needs --stolen or --exposed')
  if (force && stolen.length === 0) throw usage('--force needs --stolen')
  const sinceMs = since === undefined ? undefined : parseTime(since, new Date())
  if (since !== undefined && !new Date(sinceMs ?? Number.NaN).toJSON())
    throw usage(`--since ${since}: expected ${timeForms}`)
  const retireAfterMs =
    retireAfter === undefined ? undefined : (flagDurationMs(retireAfter) ?? Number.POSITIVE_INFINITY)
  if ((retireAfterMs ?? 0) > maxRetireAfterMs)
    throw usage(`--retire-after ${retireAfter}: expected a duration such as 30m or 7d, up to 366d`)
  return { stolen, isExposed: exposed, isForced: force, sinceMs, retireAfterMs }
}

function assertUsable(flags: RunningNodeFlags, file: string): void {
  if (existsSync(outputFile(file)))
    throw new CommandError(`--recovery-key-file ${file} already exists: specify a new file`)
  if (flags.remote?.isSocket === false) return
  // An encrypted data directory would lock its own key in.
  const dataDir = flags.remote ? defaultDataDirectory : flags.dataDir
  if (!`${realPathOf(dirname(resolve(file)))}/`.startsWith(`${realPathOf(resolve(dataDir))}/`)) return
  throw new CommandError(
    `--recovery-key-file ${file} is in the data directory, and would be lost with it: choose another place`,
    usageStatus,
  )
}

/** The key is on disk before the cluster uses it. The node gets only the public half, which is returned. */
async function saveRecoveryKey(path: string): Promise<string> {
  const key = createRecoveryKey()
  await writeKeyFile(path, key).catch(({ message }: Error) => {
    throw new CommandError(message)
  })
  return key.publicKey
}

async function printStatus(flags: RunningNodeFlags, { print, output }: CommandContext): Promise<number> {
  const found = await askNode(flags, keyStatusCall)
  print(output === 'json' ? JSON.stringify(found) : statusText(found))
  return 0
}
