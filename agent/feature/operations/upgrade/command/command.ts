import { pinned } from '../../../../framework/command/long-command.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { declareWait } from '../../../../framework/command/standard-flags.ts'
import type { CommandGroup, Subcommand } from '../../../../framework/command.ts'
import { parseSigningKey } from '../../../../release/signature.ts'
import { type Action, startUpgradeCall, steerUpgradeCall, trustCall, upgradeStatusCall } from '../model/rpc.ts'
import { defaultDurations, type UpgradeSpec } from '../shared/kind.ts'
import { follow, nodeTable, printOverview } from './progress.ts'
import { startRemotely } from './remote-start.ts'
import { readRelease, readText } from './source.ts'

const mirrorRestart =
  'restart once the pods of protected and mirrored volumes that release 0.6 created, to move them to the new mirror'

const start: Subcommand<
  RunningNodeFlags & Partial<UpgradeSpec> & { dryRun?: boolean; detach?: boolean; wait?: boolean }
> = {
  name: 'start',
  summary: 'roll a signed release out to all nodes',
  description:
    'You can leave out "start" before a URL or a path with a slash. The rollout continues if you press Ctrl-C.',
  examples: {
    'skein upgrade start ./release --dry-run': 'Verify the release and show the order of the nodes.',
    'skein upgrade start https://example.com/skein/0.7.0': 'Upgrade the cluster and show the progress.',
  },
  declare(command) {
    command
      .argument('<file>', "the release's directory on this machine, a file in it, or its URL")
      .option('--dry-run', 'verify the release and show the order, but change nothing')
      .option('--detach', 'the same as --no-wait')
      .option('--canary <node>', 'the node to upgrade first')
      .option('--ignore-windows', 'also restart nodes outside their maintenance windows')
      .option('--confirm-after <duration>', 'how long a rollback stays possible', defaultDurations.confirmAfter)
      .option(
        '--health-timeout <duration>',
        'a node goes back if it is unhealthy after this time',
        defaultDurations.healthTimeout,
      )
      .option('--min-healthy <duration>', 'how long a node must stay healthy', defaultDurations.minHealthy)
    declareWait(command, 'the rollout stops', 'yes')
  },
  async run(flags, [source = ''], context) {
    const { directory, ...release } = await readRelease(source)
    const { canary, ignoreWindows, confirmAfter, healthTimeout, minHealthy, dryRun, detach } = flags
    const spec = { ...release, canary, ignoreWindows, confirmAfter, healthTimeout, minHealthy }
    const request = { spec, directory, isDryRun: dryRun }
    const remote = flags.remote && (await pinned(flags))
    const upgrade = await (remote ? startRemotely(remote, request, context) : askNode(flags, startUpgradeCall, request))
    if (!dryRun && (flags.wait ?? !detach)) return follow(remote ?? flags, context, remote && upgrade)
    if (!dryRun || context.output === 'json') printOverview(upgrade, context)
    else
      context.print(
        `Release ${upgrade.version} is trusted. Nothing was changed. The order would be:\n\n${nodeTable(upgrade)}`,
      )
    return 0
  },
}

const status: Subcommand<RunningNodeFlags & { watch?: boolean }> = {
  name: 'status',
  summary: 'show the progress of each node',
  examples: { 'skein upgrade status --watch': 'Follow the rollout. The exit status is 1 unless it finishes.' },
  declare(command) {
    command.option('--watch', 'show each step until the rollout stops')
  },
  async run(flags, _args, context) {
    if (flags.watch) return follow(flags, context)
    const { upgrade, awaitsConfirmation } = await askNode(flags, upgradeStatusCall)
    if (awaitsConfirmation && context.output === 'text')
      context.print(
        'The cluster was upgraded by hand, or restored from an earlier release. A downgrade is possible until you run skein upgrade confirm.',
      )
    else printOverview(upgrade, context)
    return 0
  },
}

const trust: Subcommand<RunningNodeFlags & { remove?: string }> = {
  name: 'trust',
  summary: 'list, add or remove the keys that may sign releases',
  examples: {
    'skein upgrade trust release-key.pub': 'Accept releases that this key has signed.',
    'skein upgrade trust': 'List the fingerprints of the trusted keys.',
  },
  declare(command) {
    command
      .argument('[file]', 'an Ed25519 public key in SSH format')
      .option('--remove <fingerprint>', 'stop trusting this key')
  },
  async run(flags, [file], { print, output, log }) {
    const add = file === undefined ? undefined : parseSigningKey(await readText(file)).text
    const { fingerprints } = await askNode(flags, trustCall, { add, remove: flags.remove })
    // Scripts read the fingerprints from standard output.
    if (output === 'text' && fingerprints.length > 0 && (add || flags.remove))
      log.info('the cluster now accepts releases that are signed with one of these keys')
    print(output === 'json' ? JSON.stringify({ fingerprints }) : fingerprints.join('\n') || 'No key is trusted.')
    return 0
  },
}

function steering(action: Action, summary: string, effect: string): Subcommand<RunningNodeFlags & { wait?: boolean }> {
  return {
    name: action,
    summary,
    examples: { [`skein upgrade ${action}`]: effect },
    declare(command) {
      if (action === 'resume' || action === 'rollback') declareWait(command, 'the rollout stops', 'no')
    },
    async run(flags, _args, context) {
      const { print, output } = context
      await askNode(flags, steerUpgradeCall, { action })
      if (flags.wait) return follow(flags, context)
      print(
        output === 'json'
          ? JSON.stringify({ action })
          : `${effect} See skein ${action === 'resume-reboots' ? 'health' : 'upgrade status'}.`,
      )
      return 0
    },
  }
}

export const command: CommandGroup = {
  description:
    'Nodes restart one at a time, and pods keep running. A node that is not healthy with the new release goes back automatically.',
  declare: declareDataDirectory,
  defaultSubcommand: 'status',
  pathSubcommand: 'start',
  subcommands: [
    start,
    status,
    trust,
    steering('pause', 'pause downloads and restarts', 'The rollout pauses after the node that is restarting.'),
    steering('resume', 'continue after a pause or a failure', 'The rollout continues, and failed nodes try again.'),
    steering(
      'resume-reboots',
      'continue the automatic reboots after one has failed',
      'When the failed server is healthy, it takes pods again, unless you had cordoned it, and the reboots continue.',
    ),
    steering('abort', 'end the rollout', 'The rollout ends, and upgraded nodes keep the new release.'),
    steering('rollback', 'return all nodes to their previous executable', 'The nodes go back one at a time.'),
    {
      ...steering('confirm', 'give up the rollback and allow new data formats', 'The upgrade becomes permanent.'),
      async preview(flags) {
        const { upgrade, awaitsConfirmation } = await askNode(flags, upgradeStatusCall)
        if (awaitsConfirmation) return ['switch to data that the previous release cannot read', mirrorRestart]
        if (!upgrade) return []
        const permanent = `make release ${upgrade.version} permanent: skein upgrade rollback stops working`
        return upgrade.confirmedAt ? [permanent] : [permanent, mirrorRestart]
      },
    },
  ],
}
