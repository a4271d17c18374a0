import { existsSync, readdirSync } from 'node:fs'
import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { sizeText } from '../../../api/schema/size-text.ts'
import { countUnmergedRecords } from '../../../mesh/branch/adapter/file-disk.ts'
import { isMember } from '../../cluster/first-start.ts'
import { changeText, planChange } from '../../config/plan-change.ts'
import { firstStartKeys, prepareConfig } from '../../config/save-config.ts'
import { type SettingValue, settingsOf } from '../../config/setting.ts'
import { type CommandContext, CommandError, type CommandModule, usageStatus } from '../../framework/command.ts'
import { dataDirectoryAt, isLocked, lockedReason } from '../../framework/data-directory.ts'
import { restoreHost } from '../../host/settings/host-settings.ts'
import { removeUnit } from '../../host/systemd/install.ts'
import { localVolumes } from '../../host/uninstall/data-removal.ts'
import { uninstall } from '../../host/uninstall/uninstall.ts'
import type { NodeOptions } from '../../node/node-options.ts'
import { diskUsage } from '../../worker/volume/filesystem/disk-usage.ts'
import { declareUninstallFlags, type NodeFlags } from '../flags/node-flags.ts'
import {
  type Configuration,
  checkedOptions,
  dataDirectoryOf,
  isSameDirectory,
  readConfiguration,
  settingKeys,
  unitSettings,
} from '../flags/node-settings.ts'

type Flags = NodeFlags & { state?: boolean; data?: boolean; volumes?: boolean; discardUnmerged?: boolean }

export const command: CommandModule<Flags> = {
  description: 'Without flags, the keys, cluster state, images, volumes and configuration file are kept.',
  examples: {
    'skein uninstall': 'Remove the service, containers and network setup, and keep all data.',
    'skein uninstall --state': 'Prepare this server for a restore, or for joining another cluster.',
    'skein uninstall --data --volumes': 'Also delete all data, including the volumes.',
  },
  configured: 'itself',
  declare(command) {
    declareUninstallFlags(command)
    command
      .option(
        '--state',
        "also remove the node's keys and cluster state, as a restore or a new join requires; keep images, audit log and volumes",
      )
      .option(
        '--data',
        'also remove keys, state, images and audit log, but not volumes; the cluster is lost if this is its last node',
      )
      .option('--volumes', 'with --data: also delete the volumes and copies on this node, which are listed first')
      .option(
        '--discard-unmerged',
        'with --state or --data: also delete changes of a cut-off site that are not merged yet',
      )
  },
  async preview(flags, _args, context) {
    const directory = dataDirectoryAt((await checkedRemoval(flags, context)).options.dataDirectory)
    const { root, branch, snapshots } = directory
    const effects = [`stop all pods on ${hostname()}, and remove the node's service and network setup`]
    if (isLocked(root))
      return flags.volumes ? [...effects, `delete the encrypted ${root} unread, with all volumes and backups`] : effects
    if (flags.state || flags.data)
      effects.push(
        `permanently delete the keys and the cluster state in ${root}; the cluster is lost if this is its last node`,
        existsSync(snapshots) && readdirSync(snapshots).length > 0
          ? `keep the backups in ${snapshots}; a restore needs the recovery key`
          : 'leave no backup on this server; a restore needs one from elsewhere, and the recovery key',
      )
    if (flags.data) effects.push('delete the images and the audit log')
    const unmerged = flags.discardUnmerged && existsSync(branch) ? await countUnmergedRecords(branch) : 0
    if (unmerged > 0) effects.push(`delete the site's unmerged changes (${unmerged})`)
    for (const path of flags.volumes ? localVolumes(directory) : [])
      effects.push(`delete the volume ${path} (${await sizeOf(path)})`)
    return effects
  },
  async run(flags, _args, context) {
    const { state = false, data = false, volumes = false } = flags
    const { configuration, isConfigured, options } = await checkedRemoval(flags, context)
    const kept = isConfigured ? await keepSettings(configuration) : []
    if (isConfigured && configuration.unit !== undefined) await removeUnit()
    const answer = { volumes: [] as string[], volumesDeleted: volumes, stays: [] as string[] }
    const isText = context.output === 'text'
    const listed = async (paths: string[]) => {
      answer.volumes = paths
      if (!isText || paths.length === 0) return
      context.print(
        volumes ? 'deleting these volumes:' : 'these volumes are kept; skein uninstall --data --volumes deletes them:',
      )
      for (const path of paths) context.print(`  ${path}  ${await sizeOf(path)}`)
    }
    answer.stays = [...(await uninstall(options, { state, data, volumes, listed }, context.log)), ...kept]
    if (isConfigured) restoreHost(options)
    if (!isText) context.print(JSON.stringify(answer))
    else for (const sentence of answer.stays) context.print(sentence)
    return 0
  },
}

interface Removal {
  configuration: Configuration
  isConfigured: boolean
  options: NodeOptions
}

/** Finds the node that the flags refer to. Throws if it must not be removed in this way. */
async function checkedRemoval(flags: Flags, context: CommandContext): Promise<Removal> {
  const { state, data, volumes } = flags
  if (volumes && !data) throw new CommandError('--volumes requires --data', usageStatus)
  if (state && data) throw new CommandError('--data already includes --state: give only one of them', usageStatus)
  if (flags.discardUnmerged && !state && !data)
    throw new CommandError('--discard-unmerged requires --state or --data', usageStatus)
  const configuration = readConfiguration(context.configFile, unitSettings(), context.configFile !== undefined)
  const { entries, settings, unit } = configuration
  // Without `--data-dir`, the configured node is uninstalled.
  const isConfigured = flags.dataDir === undefined || isSameDirectory(resolve(flags.dataDir), dataDirectoryOf(settings))
  const given = new Map([...(isConfigured ? (unit?.settings ?? []) : []), ...settingsOf(flags, settingKeys)])
  const options = checkedOptions(entries, given)
  if ((state || data) && isLocked(options.dataDirectory) && !(volumes && flags.discardUnmerged)) {
    throw new CommandError(
      `${lockedReason(options.dataDirectory)}. To delete it unread, with all volumes and backups, give --data --volumes --discard-unmerged`,
    )
  }
  // Before the service is stopped, because it has to run for the merge.
  if ((state || data) && !flags.discardUnmerged) await refuseUnmerged(options.dataDirectory)
  return { configuration, isConfigured, options }
}

async function refuseUnmerged(root: string): Promise<void> {
  const { branch } = dataDirectoryAt(root)
  if (!existsSync(branch) || (await countUnmergedRecords(branch)) === 0) return
  throw new CommandError(
    'this node holds changes that were made while its site was cut off, and may have the only copy: let it run until they are merged, or add --discard-unmerged. If its cluster was restored or recovered, use skein node admit there or skein node rejoin here, which keep them',
  )
}

/**
 * Keeps the configuration file for a restore or the next install. Moves the flags of the unit, which is about to be
 * removed, into the file, and drops the settings that were only for the first start. Returns lines for the user.
 */
async function keepSettings({ file, entries, settings, unit }: Configuration): Promise<string[]> {
  // A drop-in stays, and so do its flags.
  const wanted = new Map<string, SettingValue | undefined>(unit?.isDropIn || unit?.problem ? [] : unit?.settings)
  wanted.delete('join')
  const hasUnitFlags = wanted.size > 0
  if (isMember(dataDirectoryAt(dataDirectoryOf(settings)))) for (const key of firstStartKeys) wanted.set(key, undefined)
  const main = entries.filter((entry) => entry.file === file)
  const { edits, changes } = planChange({ file, entries: main, before: settings, edits: wanted })
  try {
    if (edits.size > 0) await prepareConfig(file, edits, settingKeys)()
  } catch (error) {
    // A full or read-only disk must not prevent the removal, unless settings would be lost with the unit.
    if (hasUnitFlags) throw error
    return [
      `${file} could not be written (${(error as Error).message}): remove ${[...edits.keys()].join(', ')} from it`,
    ]
  }
  if (!existsSync(file)) return []
  const lines = changes.filter(({ key }) => edits.has(key)).map((change) => `  ${changeText(change)}`)
  return [[`${file} is kept: the next skein install or skein start uses its settings`, ...lines].join('\n')]
}

const countedBytes = 10e9

/** Counting all of a large volume would take minutes. */
async function sizeOf(path: string): Promise<string> {
  const bytes = await diskUsage(path, (counted) => counted > countedBytes)
  return bytes > countedBytes ? 'more than 10 GB' : sizeText(bytes)
}
