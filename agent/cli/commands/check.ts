import { existsSync, mkdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { readAssignment } from '../../cluster/assignment/node-assignment.ts'
import { locateFlagError } from '../../config/config-files.ts'
import type { ConfigEntry } from '../../config/parse-config.ts'
import { resultsTable } from '../../framework/command/check-table.ts'
import { CommandError, type CommandModule, usageStatus } from '../../framework/command.ts'
import { dataDirectoryAt, defaultDataDirectory, isLocked } from '../../framework/data-directory.ts'
import { loadHooks, type RequirementResult } from '../../framework/feature.ts'
import { OptionError } from '../../framework/flags.ts'
import { checkFirewall } from '../../host/check/firewall.ts'
import { checkMachine } from '../../host/check/machine.ts'
import { checkPayload } from '../../host/check/payload.ts'
import { probeMachine } from '../../host/check/probe.ts'
import { checkHostSettings } from '../../host/check/settings.ts'
import { UnusableRangeError } from '../../network/pod-network/pod-network.ts'
import { nodeFeatures } from '../../node/features.ts'
import type { NodeOptions } from '../../node/node-options.ts'
import { ownsMachine } from '../../worker/host/machine-owner.ts'
import { clusterSettingsRows, withClusterSettings } from '../flags/cluster-settings.ts'
import {
  checkedOptions,
  dataDirectoryOf,
  isSameDirectory,
  readConfiguration,
  unitSettings,
} from '../flags/node-settings.ts'
import { plannedStart } from '../flags/planned-start.ts'

/** The pod range of this node's cluster, or the default one before the node is in any. */
async function clusterCidrOf(assignmentFile: string): Promise<string> {
  // `skein start` reports a file that cannot be read.
  const assignment = await readAssignment(assignmentFile).catch(() => undefined)
  return assignment?.clusterCidr ?? '10.42.0.0/16'
}

/** Throws for a value in the configuration that the start would refuse. Other obstacles become a row. */
async function checkStart(
  options: NodeOptions,
  own: NodeOptions,
  entries: ConfigEntry[],
): Promise<RequirementResult[]> {
  if (isLocked(options.dataDirectory)) return []
  try {
    await plannedStart(options, own)
    return []
  } catch (error) {
    const { message, code } = error as NodeJS.ErrnoException
    if (code === 'EACCES')
      return [{ item: 'start', state: 'lack', found: message, cost: 'not checked: run it as root' }]
    const isAboutFlags = error instanceof OptionError || error instanceof UnusableRangeError
    const located = isAboutFlags ? locateFlagError(message, entries) : undefined
    if (located && error instanceof OptionError) throw new CommandError(located, usageStatus)
    if (!isAboutFlags || located)
      return [{ item: 'start', state: 'fail', found: located ?? message, cost: 'the node does not start' }]
    // The flags and the join token of the first start are not known yet.
    return [{ item: 'start', state: 'lack', found: message, cost: 'without flags, the node cannot create a cluster' }]
  }
}

export const command: CommandModule<{ dataDir: string }> = {
  description:
    'It also validates the configuration and registries.yaml as skein start does. Each finding says what a missing requirement affects. The exit status is 1 if a check fails. For another server, use skein node check.',
  examples: { 'skein check': 'Check a server before you install Skein on it.' },
  declare(command) {
    command.option('--data-dir <directory>', "the node's data directory", defaultDataDirectory)
  },
  /** Exit status 1 when a row says `fail`. */
  async run(flags, _args, context) {
    const directories = dataDirectoryAt(resolve(flags.dataDir))
    const { file, entries, settings, unit } = readConfiguration(context.configFile, unitSettings())
    const given = unit?.settings ?? new Map()
    const own = { ...checkedOptions(entries, given), dataDirectory: directories.root }
    if (isSameDirectory(directories.root, dataDirectoryOf(settings))) own.configFile = file
    const { options, startSettings } = await withClusterSettings(entries, given, own)
    const start = [...(await checkStart(options, own, entries)), ...clusterSettingsRows(startSettings)]
    try {
      mkdirSync(directories.root, { recursive: true, mode: 0o700 })
    } catch (error) {
      throw new CommandError(`--data-dir ${directories.root} cannot be created: ${(error as Error).message}`)
    }
    const parts = await checkPayload(directories.root, directories.payload, context.log)
    const firewall = await checkFirewall(parts.payload, await clusterCidrOf(directories.assignment))
    const role = existsSync(directories.roster) ? 'edge' : 'peer'
    const ofFeatures = await Promise.all(
      (await loadHooks(nodeFeatures.features, 'checkHost')).map((check) => check(role, options)),
    )
    const hostSettings = checkHostSettings(ownsMachine(options.worker?.cgroupRoot))
    // This must be the last check, because it moves the process out of the host's network and mount namespaces.
    const machine = checkMachine(await probeMachine(directories.root, parts.payload))
    const findings = [...parts.findings, ...machine, ...hostSettings, ...start, ...ofFeatures.flat(), ...firewall]
    if (context.output === 'json') context.print(JSON.stringify(findings, undefined, 2))
    else context.print(resultsTable(findings, context.color))
    return findings.some(({ state }) => state === 'fail') ? 1 : 0
  },
}
