import { existsSync, mkdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { readAssignment } from '../../cluster/assignment/node-assignment.ts'
import { resultsTable } from '../../framework/command/check-table.ts'
import { CommandError, type CommandModule } from '../../framework/command.ts'
import { dataDirectoryAt, defaultDataDirectory } from '../../framework/data-directory.ts'
import { loadHooks } from '../../framework/feature.ts'
import { checkFirewall } from '../../host/check/firewall.ts'
import { checkMachine } from '../../host/check/machine.ts'
import { checkPayload } from '../../host/check/payload.ts'
import { probeMachine } from '../../host/check/probe.ts'
import { nodeFeatures } from '../../node/features.ts'

/** The pod range of this node's cluster, or the default one before the node is in any. */
async function clusterCidrOf(assignmentFile: string): Promise<string> {
  // `skein start` reports a file that cannot be read.
  const assignment = await readAssignment(assignmentFile).catch(() => undefined)
  return assignment?.clusterCidr ?? '10.42.0.0/16'
}

export const command: CommandModule<{ dataDir: string }> = {
  description:
    'Each finding says what a missing requirement affects. The exit status is 1 if a check fails. For another server, use skein node check.',
  examples: { 'skein check': 'Check a server before you install Skein on it.' },
  checksConfiguration: true,
  declare(command) {
    command.option('--data-dir <directory>', "the node's data directory", defaultDataDirectory)
  },
  /** Exit status 1 when a row says `fail`. */
  async run(flags, _args, context) {
    const directories = dataDirectoryAt(resolve(flags.dataDir))
    try {
      mkdirSync(directories.root, { recursive: true, mode: 0o700 })
    } catch (error) {
      throw new CommandError(`--data-dir ${directories.root} cannot be created: ${(error as Error).message}`)
    }
    const parts = await checkPayload(directories.root, directories.payload, context.log)
    const firewall = await checkFirewall(parts.payload, await clusterCidrOf(directories.assignment))
    const machine = checkMachine(await probeMachine(directories.root, parts.payload))
    const role = existsSync(directories.roster) ? 'edge' : 'peer'
    const ofFeatures = await Promise.all(
      (await loadHooks(nodeFeatures.features, 'checkHost')).map((check) => check(role)),
    )
    const findings = [...parts.findings, ...machine, ...ofFeatures.flat(), ...firewall]
    if (context.output === 'json') context.print(JSON.stringify(findings, undefined, 2))
    else context.print(resultsTable(findings, context.color))
    return findings.some(({ state }) => state === 'fail') ? 1 : 0
  },
}
