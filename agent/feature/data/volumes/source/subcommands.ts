import { askNode, nodeItems, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import {
  type CommandContext,
  CommandError,
  type CommandGroup,
  type Subcommand,
  usageStatus,
} from '../../../../framework/command.ts'
import {
  type ConversionPlan,
  cancelConversionCall,
  cloneCall,
  conversionCandidatesCall,
  convertCall,
  definitionsCall,
  type FillUpdate,
} from './fill/rpc.ts'

const claimHelp = 'the PVC, as NAMESPACE/NAME'

const definitions: Subcommand<RunningNodeFlags> = {
  name: 'definitions',
  summary: 'install the VolumeSnapshot CRDs and a default VolumeSnapshotClass',
  description: 'CRDs and classes that exist already are not changed.',
  examples: { 'skein volumes definitions': 'Turn on snapshots of copied and mirrored volumes.' },
  async run(flags, _args, context) {
    const result = await askNode(flags, definitionsCall)
    const text = result.created.map((name) => `${name} created`).join('\n') || 'the snapshot API is installed already'
    context.print(context.output === 'json' ? JSON.stringify(result) : text)
    return 0
  },
}

type ConvertFlags = RunningNodeFlags & {
  all?: boolean
  class?: string
  size?: string
  cancel?: boolean
  dryRun?: boolean
}

/** Empty for `--cancel`. */
async function conversionsOf(flags: ConvertFlags, pvc: string | undefined): Promise<ConversionPlan> {
  const { all = false, class: storageClass, size, cancel = false } = flags
  if (all === (pvc !== undefined)) throw new CommandError('give either a PVC or --all', usageStatus)
  if ((all && cancel) || ((all || cancel) && (storageClass ?? size) !== undefined))
    throw new CommandError(`${all ? '--all' : '--cancel'} cannot be combined with the other flags`, usageStatus)
  if (pvc === undefined) return askNode(flags, conversionCandidatesCall)
  return { requests: cancel ? [] : [{ pvc, storageClass, size }], skipped: [] }
}

const skippedLines = ({ skipped }: ConversionPlan): string[] =>
  skipped.map(({ pvc, reason }) => `skip ${pvc}, because ${reason}`)

/** One PVC's obstacle does not keep the others from being converted. */
async function convertAll(flags: ConvertFlags, plan: ConversionPlan, context: CommandContext): Promise<number> {
  const { requests, skipped } = plan
  const isText = context.output !== 'json'
  const converted: string[] = []
  const failed: { pvc: string; error: string }[] = []
  const print = (line: string): void => void (isText && context.print(line))
  skippedLines(plan).forEach(print)
  for (const request of requests) {
    const { pvc } = request
    print(`converting ${pvc}`)
    await follow(nodeItems(flags, convertCall, request), { ...context, print }).then(
      () => converted.push(pvc),
      ({ message }: Error) => failed.push({ pvc, error: message }),
    )
  }
  if (!isText) context.print(JSON.stringify({ converted, failed, skipped }))
  else if (requests.length === 0) context.print('no PVC needs a conversion')
  if (failed.length === 0) return 0
  const reasons = failed.map(({ pvc, error }) => `${pvc}: ${error}`).join('; ')
  throw new CommandError(`${failed.length} of ${requests.length} PVCs were not converted: ${reasons}`)
}

const convert: Subcommand<ConvertFlags> = {
  name: 'convert',
  summary: 'turn a local-path volume into a replicated one, or a btrfs volume into ext4, under the same PVC',
  description:
    'The pods that use the PVC are restarted once. A conversion continues if this command is interrupted; run it again to see the progress, and to convert the remaining PVCs.',
  examples: {
    'skein volumes convert --all': 'Mirror all folders that PVCs got by default, and convert all btrfs volumes.',
    'skein volumes convert shop/data --class copied': 'Give the volume a copy on another server.',
    'skein volumes convert shop/data --class mirrored --size 20Gi': 'Convert a volume that has outgrown its PVC.',
  },
  declare(command) {
    command
      .argument('[pvc]', claimHelp)
      .option(
        '--all',
        'convert each btrfs volume, and each folder in a site with two servers whose PVC did not choose local-path',
      )
      .option(
        '--class <name>',
        'copied, mirrored, or another StorageClass of their provisioner (default: skein-protected, or the class of a btrfs volume)',
      )
      .option(
        '--size <quantity>',
        'size of the new volume, which is enforced (default: the size of the PVC, or twice the data of a folder if that is more)',
      )
      .option('--cancel', 'stop a running conversion, and keep the former volume')
  },
  async preview(flags, [given]) {
    const plan = await conversionsOf(flags, given)
    if (plan.requests.length === 0) return flags.dryRun ? skippedLines(plan) : []
    return [
      `restart the pods that use ${given ?? 'these PVCs'} once, even if a PodDisruptionBudget never allows that`,
      `enforce ${flags.size ? `a size of ${flags.size}` : "the PVC's size, or twice the data of a folder if that is more"}`,
      ...plan.requests.map(
        ({ pvc, storageClass }) =>
          `replace the volume of ${pvc} with a new one${storageClass ? ` of the class ${storageClass}` : ''}, which cannot be undone`,
      ),
      ...skippedLines(plan),
    ]
  },
  async run(flags, [pvc], context) {
    const plan = await conversionsOf(flags, pvc)
    if (pvc === undefined) return convertAll(flags, plan, context)
    if (plan.requests[0]) return follow(nodeItems(flags, convertCall, plan.requests[0]), context)
    await askNode(flags, cancelConversionCall, { pvc })
    const text = `the conversion of ${pvc} is cancelled`
    context.print(context.output === 'json' ? JSON.stringify({ pvc, cancelled: true }) : text)
    return 0
  },
}

const clone: Subcommand<RunningNodeFlags & { to: string; diverged?: string; fromOrphan?: string; class?: string }> = {
  name: 'clone',
  needsNode: true,
  summary: 'copy a replicated volume, or a diverged version of it, into a new PVC on this node',
  examples: {
    'skein volumes clone shop/data --to data-test': 'Copy the current data.',
    'skein volumes clone shop/data --diverged diverged-1-1896000000000 --to data-lost':
      'Read what a former primary wrote after a failover.',
    'skein volumes clone shop/data --from-orphan pvc-5d41402a --to data':
      'Recover a volume that a restored cluster does not know.',
  },
  declare(command) {
    command
      .argument('<pvc>', claimHelp)
      .requiredOption('--to <name>', 'name of a new PVC in the same namespace')
      .option(
        '--diverged <version>',
        'copy this diverged version, as VERSION or NODE/VERSION; the data of a protected namespace stays in its site',
      )
      .option('--from-orphan <image>', 'copy this orphaned image of this node; the PVC need not exist any more')
      .option('--class <name>', 'StorageClass of the new PVC (default: that of the volume)')
  },
  run(flags, [pvc = ''], context) {
    const { to, diverged, fromOrphan: orphan, class: storageClass } = flags
    if (diverged !== undefined && orphan !== undefined)
      throw new CommandError('give either --diverged or --from-orphan', usageStatus)
    return follow(nodeItems(flags, cloneCall, { pvc, to, diverged, orphan, storageClass }), context)
  },
}

export const sourceSubcommands: CommandGroup['subcommands'] = [convert, clone, definitions]

/** Prints each step, and the progress of a long step every few seconds. */
async function follow(updates: AsyncIterable<FillUpdate>, context: CommandContext): Promise<number> {
  let printed = { step: '', atMs: 0 }
  for await (const { progress, result } of updates) {
    if (result) {
      const text = `PVC ${result.pvc} is ready, with the class ${result.storageClass}`
      context.print(context.output === 'json' ? JSON.stringify(result) : text)
      return 0
    }
    if (!progress || context.output === 'json') continue
    const { step, doneBytes, totalBytes } = progress
    if (step === printed.step && performance.now() - printed.atMs < (context.isTerminal ? 3000 : 30_000)) continue
    printed = { step, atMs: performance.now() }
    const amounts = [doneBytes, totalBytes].flatMap((bytes) => (bytes ? `${Math.ceil(bytes / 1e6)} MB` : []))
    context.print(doneBytes ? `${step}, ${amounts.join(' of ')}` : step)
  }
  throw new CommandError('the node has stopped; it continues the work when it starts again')
}
