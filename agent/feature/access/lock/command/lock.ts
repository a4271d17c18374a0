import { resolve } from 'node:path'
import type { Command } from 'commander'
import {
  declareRecoveryKey,
  type RecoveryFlags,
  readRecoveryKey,
} from '../../../../framework/command/recovery-input.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import {
  type CommandContext,
  CommandError,
  type CommandGroup,
  type Subcommand,
  usageStatus,
} from '../../../../framework/command.ts'
import { type Method, methods } from '../shared/summary.ts'
import {
  addMethodsCall,
  approveCall,
  enableLockCall,
  type LockStatus,
  lockStatusCall,
  removeMethodCall,
  rotateLockCall,
  testLockCall,
} from '../state/rpc.ts'
import { awaitRemoteConversion } from './remote-progress.ts'
import { lockText } from './text.ts'

type ChoiceFlags = RunningNodeFlags & { keyFile?: string }
type ConversionFlags = RunningNodeFlags & RecoveryFlags & { wipe?: boolean }

/** It makes Linux system calls, so a laptop must not load it. */
const localProgress = () => import('./progress.ts')

const methodList = methods.join(', ')
const keyFileFlag = [
  '--key-file <file>',
  'for the method file: a file on another device, which is created if missing',
] as const

function methodOf(name: string): Method {
  const method = methods.find((known) => known === name.replace('neighbor', 'neighbour'))
  // The text is not repeated, because it may be a misplaced recovery key.
  if (method === undefined) throw new CommandError(`unknown unlock method: expected one of ${methodList}`, usageStatus)
  return method
}

function choiceOf(names: string[], { keyFile, remote }: ChoiceFlags) {
  const chosen = [...new Set(names.map(methodOf))]
  if (chosen.includes('file') !== Boolean(keyFile))
    throw new CommandError('the method file and --key-file require each other', usageStatus)
  if (remote && keyFile?.startsWith('/') === false)
    throw new CommandError('--key-file is a file on the node: give its absolute path', usageStatus)
  return { methods: chosen, keyFile: keyFile && (remote ? keyFile : resolve(keyFile)) }
}

function show(lock: LockStatus, context: CommandContext): number {
  context.print(context.output === 'json' ? JSON.stringify(lock) : lockText(lock))
  return 0
}

function declareConversion(command: Command): void {
  command.option('--wipe', 'overwrite the free space, which holds deleted files (default: if the disk cannot discard)')
  command.option('--no-wipe', 'never overwrite the free space')
  declareRecoveryKey(command)
}

/** Waits for the conversion, and prints its result. */
async function follow(flags: ConversionFlags, context: CommandContext, advice: string): Promise<number> {
  const report = (line: string) => context.output === 'text' && context.print(line)
  report('the trial unlocks succeeded; the encryption continues even if you interrupt this command')
  const { lock, remnants } = flags.remote
    ? await awaitRemoteConversion(flags, report)
    : await (await localProgress()).awaitConversion(flags.dataDir, report)
  show(lock, context)
  if (remnants)
    report(`the disk of ${remnants} cannot discard free blocks, so files that were deleted earlier remain on it`)
  report(advice)
  if (flags.recoveryKeyFile !== undefined && !flags.remote)
    report(`Do not leave ${flags.recoveryKeyFile} on this server: it unlocks the disk.`)
  return 0
}

const status: Subcommand<RunningNodeFlags> = {
  name: 'status',
  needsNode: true,
  summary: 'show what is encrypted on this node, and what unlocks it',
  examples: { 'skein lock status': 'Show the encrypted directories and the unlock methods.' },
  async run(flags, _args, context) {
    if (flags.remote) return show((await askNode(flags, lockStatusCall)).lock, context)
    return show(await (await localProgress()).readLockStatus(flags.dataDir), context)
  },
}

const enable: Subcommand<ChoiceFlags & ConversionFlags> = {
  name: 'enable',
  needsNode: true,
  summary: 'encrypt the data directory and the volumes of this node',
  description:
    "The node's pods are stopped while its data is copied, which needs as much free space as the data. The recovery key and each method are tested first. Any one of them unlocks the node. Run the command again to encrypt a disk that was added later.",
  examples: {
    'skein lock enable neighbour cluster': 'Unlock by a node on the same network, or by a node at another site.',
    'skein lock enable tpm': "Unlock by this server's TPM.",
    'skein lock enable manual': 'Require the recovery key at every boot.',
  },
  declare(command) {
    command.argument('<methods...>', `${methodList}; or manual, which adds no method`).option(...keyFileFlag)
    declareConversion(command)
  },
  async run(flags, names, context) {
    const choice = choiceOf(
      names.filter((name) => name !== 'manual'),
      flags,
    )
    const lock = await askNode(flags, enableLockCall, {
      ...choice,
      wipes: flags.wipe,
      recoveryKey: (await readRecoveryKey(flags)).text,
    })
    if (lock.state !== 'encrypting') return show(lock, context)
    return follow(
      flags,
      context,
      'Free blocks may still hold old keys: run skein keys rotate when all nodes are encrypted.',
    )
  },
}

const rotate: Subcommand<ConversionFlags> = {
  name: 'rotate',
  needsNode: true,
  summary: 'encrypt the data of this node again with a new disk key',
  description:
    "Afterwards, a removed key file or a replaced recovery key cannot open the disk, even with an earlier copy of .skein-lock. The node's pods are stopped while its data is copied, which needs as much free space as the data. The recovery key and each method are tested first.",
  examples: { 'skein lock rotate': 'Replace the disk key, and keep the unlock methods.' },
  declare: declareConversion,
  async run(flags, _args, context) {
    await askNode(flags, rotateLockCall, { wipes: flags.wipe, recoveryKey: (await readRecoveryKey(flags)).text })
    return follow(flags, context, 'The disk key is replaced. Earlier copies of .skein-lock no longer open this disk.')
  },
}

const add: Subcommand<ChoiceFlags> = {
  name: 'add',
  needsNode: true,
  summary: 'add unlock methods, after a trial unlock',
  examples: { 'skein lock add file --key-file /media/stick/skein.key': 'Also unlock while this USB stick is mounted.' },
  declare(command) {
    command.argument('<methods...>', methodList).option(...keyFileFlag)
  },
  async run(flags, names, context) {
    const lock = await askNode(flags, addMethodsCall, choiceOf(names, flags))
    if (flags.keyFile)
      context.log.warn(
        'if this replaces a key file, run skein lock rotate: the old file still opens this disk with an earlier copy of .skein-lock',
      )
    return show(lock, context)
  },
}

const remove: Subcommand<RunningNodeFlags> = {
  name: 'remove',
  needsNode: true,
  summary: 'remove an unlock method',
  description: 'The data stays encrypted. Without any method, every boot needs the recovery key.',
  examples: { 'skein lock remove tpm': 'Stop unlocking by the TPM.' },
  declare(command) {
    command.argument('<method>', methodList)
  },
  async run(flags, [name = ''], context) {
    const lock = await askNode(flags, removeMethodCall, { method: methodOf(name) })
    context.log.warn(
      'with an earlier copy of .skein-lock, the removed method may still open this disk: run skein lock rotate to end that',
    )
    return show(lock, context)
  },
}

const test: Subcommand<RunningNodeFlags> = {
  name: 'test',
  needsNode: true,
  summary: 'make a trial unlock with every method',
  description: 'The exit status is 1 if no method works, so that a boot would need the recovery key.',
  examples: { 'skein lock test': 'Check before a reboot that this node will unlock.' },
  async run(flags, _args, context) {
    const lock = await askNode(flags, testLockCall)
    show(lock, context)
    return lock.unlockers.some(({ problem }) => !problem) ? 0 : 1
  },
}

const approve: Subcommand<RunningNodeFlags> = {
  name: 'approve',
  summary: 'let the cluster unlock a node that asks from a new address',
  description: 'Make sure first that the server was not stolen. The approval lasts 10 minutes.',
  examples: { 'skein lock approve till-2 203.0.113.7': 'Unlock till-2, whose site has a new public address.' },
  declare(command) {
    command
      .argument('<node>', 'name of the locked node')
      .argument('<address>', 'its address, as the warning unlock-requested shows it')
  },
  async run(flags, [node = '', address = ''], context) {
    await askNode(flags, approveCall, { node, address })
    context.print(
      context.output === 'json'
        ? JSON.stringify({ node, address })
        : `${node} unlocks at its next attempt, within about 2 minutes`,
    )
    return 0
  },
}

export const command: CommandGroup = {
  declare: declareDataDirectory,
  subcommands: [status, enable, add, remove, rotate, test, approve],
  defaultSubcommand: 'status',
}
