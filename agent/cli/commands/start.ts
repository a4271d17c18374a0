import type { Logger } from '../../../mesh/logger/logger.ts'
import { raisePriority } from '../../../mesh/thread/priority.ts'
import { isMember, otherNode, otherNodeReason, plannedStartMode } from '../../cluster/first-start.ts'
import { NodeRemovedError } from '../../cluster/leave.ts'
import { NodeFencedError } from '../../cluster/recovery/disk-guard.ts'
import { eraseKeyFile } from '../../cluster/recovery-key-files.ts'
import { settingsOf } from '../../config/setting.ts'
import { unlockAtStart } from '../../feature/access/lock/index.ts'
import { logIgnoredOptions, withK3sOptions } from '../../feature/applications/k3s/index.ts'
import { restartForUpgrade, superviseSettings, superviseUpgrade } from '../../feature/operations/upgrade/index.ts'
import { recoveryKeyText } from '../../framework/command/recovery-input.ts'
import { StopRequested, untilSignal } from '../../framework/command/signal.ts'
import { CommandError, type CommandModule } from '../../framework/command.ts'
import { dataDirectoryAt } from '../../framework/data-directory.ts'
import { prepareHost } from '../../host/settings/host-settings.ts'
import { notifySystemd } from '../../host/systemd/notify.ts'
import { permanentFailure } from '../../host/systemd/unit.ts'
import { startWatchdog } from '../../host/systemd/watchdog.ts'
import { type Node, startNode } from '../../node/node.ts'
import type { NodeOptions } from '../../node/node-options.ts'
import { withClusterSettings } from '../flags/cluster-settings.ts'
import { declareStartFlags, type NodeFlags } from '../flags/node-flags.ts'
import {
  type Configuration,
  checkedOptions,
  dataDirectoryOf,
  isSameDirectory,
  readConfiguration,
  settingKeys,
  unitSettings,
} from '../flags/node-settings.ts'
import { assertFitsRole } from '../flags/planned-start.ts'
import { warnOfReplacedVolumes } from './replaced-server.ts'

export const command: CommandModule<NodeFlags> = {
  description:
    'Flags override the configuration file, and both override the settings from skein node set. Without a join token, a server that is in no cluster creates a new one. Pods keep running when the node stops. To run the node as a service, use skein install.',
  examples: {
    'skein start': 'Create a new cluster, or resume the node of this server.',
    'skein start --join /root/skein.token': 'Join an existing cluster with the token in this file.',
  },
  isServer: true,
  configured: 'itself',
  declare(command) {
    declareStartFlags(command)
  },
  /** Runs until SIGTERM or SIGINT; a second signal ends it at once. */
  async run(flags, _args, context) {
    const configuration = readConfiguration(context.configFile, undefined)
    const given = settingsOf(flags, settingKeys)
    const options = checkedOptions(configuration.entries, given, context.isTerminal)
    if (process.getuid!() !== 0 && !options.disablesWorker) {
      throw new CommandError('a node creates containers and networks: run skein start as root, for example with sudo')
    }
    logIgnoredOptions(options, context.log)
    raisePriority()
    prepareHost(options, context.log)
    const stopping = new AbortController()
    const stop = new StopRequested('stopped by a signal')
    let isSignalled = false
    void untilSignal().then(() => {
      isSignalled = true
      context.log.info('stopping; pods keep running')
      notifySystemd('STOPPING=1')
      stopping.abort(stop)
      untilSignal().then(() => process.exit(1))
    })
    const ended = new Promise<void>((resolve) => stopping.signal.addEventListener('abort', () => resolve()))
    const directory = dataDirectoryAt(options.dataDirectory)
    let reason: unknown
    try {
      await unlock(options, context.log, stopping.signal)
      await completeOptions(options, flags, configuration)
      const replacedMs = options.join.replace && !isMember(directory) ? Date.now() : undefined
      await superviseUpgrade(directory, context.log, stopping.signal, () => notifySystemd('READY=1'))
      await superviseSettings(directory, context.log, stopping.signal, () => notifySystemd('READY=1'))
      const combined = await withClusterSettings(configuration.entries, given, options)
      const node = await startNode(combined.options, context.log, {
        startSettings: combined.startSettings,
        signal: stopping.signal,
        stopPods: () => stopRemovedPods(options, context.log),
        ended: (error) => stopping.abort(error),
        assertRestartable() {
          const now = readConfiguration(context.configFile, undefined)
          withK3sOptions(now.entries, given)
          assertUnchanged(configuration, now)
        },
      })
      notifySystemd('READY=1')
      using _watchdog = startWatchdog(context.log)
      if (node.firstSecrets !== undefined) context.print(firstSecretsText(node.firstSecrets))
      if (node.firstSecrets?.recoveryKey !== undefined) await eraseKeyFile(directory)
      if (replacedMs) void warnOfReplacedVolumes(options, replacedMs, context.log)
      await ended
      await node.stop()
      reason = stopping.signal.reason
    } catch (error) {
      reason = error
    }
    if (reason === stop) return 0
    if (reason instanceof NodeRemovedError) {
      await stopRemovedPods(options, context.log).catch(({ message }: Error) =>
        context.log.error('the pods were not stopped: run skein uninstall', { error: message }),
      )
    }
    if (!isSignalled) await restartForUpgrade(directory, reason)
    throw failure(reason)
  },
}

async function stopRemovedPods(options: NodeOptions, log: Logger): Promise<void> {
  if (!options.disablesWorker) await (await import('../../host/uninstall/uninstall.ts')).stopPods(options, log)
}

async function unlock(options: NodeOptions, log: Logger, signal: AbortSignal): Promise<void> {
  let wasDelayed = false
  await unlockAtStart(dataDirectoryAt(options.dataDirectory), {
    log,
    signal,
    stopPods: async () => (await import('../../host/uninstall/uninstall.ts')).stopPods(options, log),
    delayed() {
      wasDelayed = true
      // The machine's boot must not wait for somebody to bring the recovery key.
      notifySystemd('READY=1\nSTATUS=The data directory is locked or being encrypted: see skein status')
    },
  })
  if (wasDelayed) notifySystemd('STATUS=')
}

/** Adds what depends on the data directory. Throws if the start would create a cluster by mistake. */
async function completeOptions(
  options: NodeOptions,
  flags: NodeFlags,
  { file, settings }: Configuration,
): Promise<void> {
  // The token file that the configuration names may be deleted once the node has joined.
  if (flags.join === undefined && isMember(dataDirectoryAt(options.dataDirectory))) options.join.token = undefined
  await assertFitsRole(options)
  // A unit of an earlier release names the data directory by a flag.
  const unit = unitSettings()
  const configured = dataDirectoryOf(new Map([...settings, ...(unit?.settings ?? [])]))
  const isConfigured = flags.dataDir === undefined || isSameDirectory(configured, options.dataDirectory)
  if (isConfigured) options.configFile = file
  const isDirectoryGiven = flags.dataDir !== undefined || settings.has('data-dir')
  const other = (await plannedStartMode(options)) === 'creates' && !isDirectoryGiven ? otherNode(configured) : undefined
  if (other !== undefined) throw new CommandError(otherNodeReason(options.dataDirectory, other))
}

/** The join token does not count, because a member does not use it. */
function assertUnchanged(atStart: Configuration, now: Configuration): void {
  const [before, after] = [atStart, now].map(({ settings }) => ({ ...Object.fromEntries(settings), join: undefined }))
  if (!Bun.deepEquals(before, after))
    throw new Error('its configuration has changed since it started: restart the node, or undo the change')
}

/** A removed or fenced node exits with a status that tells systemd not to restart it. */
function failure(error: unknown): unknown {
  const isPermanent = error instanceof NodeRemovedError || error instanceof NodeFencedError
  return isPermanent ? new CommandError(error.message, permanentFailure) : error
}

function firstSecretsText({ recoveryKey, joinToken }: NonNullable<Node['firstSecrets']>): string {
  const join = [
    'To join other servers (up to 16, within 24 hours), run this on each server as root:',
    '',
    `  skein start --join ${joinToken}`,
    '',
  ]
  return [...(recoveryKey === undefined ? [] : [recoveryKeyText(recoveryKey)]), ...join].join('\n')
}
