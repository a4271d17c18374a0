import { resolve } from 'node:path'
import { statusOfNode } from '../../feature/operations/node-control/index.ts'
import { noNodeText } from '../../framework/command/no-node.ts'
import { atNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { type CommandContext, CommandError, type CommandModule, usageStatus } from '../../framework/command.ts'
import { loadHooks } from '../../framework/feature.ts'
import type { NodeStatus } from '../../framework/status.ts'
import { nodeFeatures } from '../../node/features.ts'
import { statusText, unacknowledgedFailures } from './status-text.ts'

/** The polling interval of `--watch`. The status socket has no change events. */
const watchPauseMs = { local: 500, remote: 5000 }

interface StatusFlags extends RunningNodeFlags {
  watch?: boolean
  strict?: boolean
  acknowledge?: string
  unacknowledge?: string
  subject?: string
  node?: string
  listCodes?: boolean
}

export const command: CommandModule<StatusFlags> = {
  description:
    'A warning is a line that starts with "!" and ends with its code and subject in brackets. An acknowledged warning starts with "-": it is not alerted and does not fail --strict.',
  examples: {
    'skein status': 'Show the components, links and warnings of this node.',
    'skein status --strict': 'Exit with 1 if this node is unhealthy, for a monitoring script.',
    'skein status --acknowledge node-silent --subject till-2': 'Send no alert about till-2 while it is switched off.',
  },
  declare(command) {
    declareDataDirectory(command)
    command.option('--watch', 'show the status again at each change, until interrupted')
    command.option('--strict', 'also exit with 1 when an unacknowledged health check fails or there is no quorum')
    command.option(
      '--acknowledge <code>',
      'silence the active warnings of this code, in the whole cluster, until they clear',
    )
    command.option('--unacknowledge <code>', 'remove an acknowledgement')
    command.option('--subject <subject>', 'with --acknowledge or --unacknowledge: only the warning about this subject')
    command.option(
      '--node <name>',
      'show this node; with --acknowledge or --unacknowledge, only the warnings that it reports',
    )
    command.option('--list-codes', 'list the code of every warning')
  },
  /**
   * Exit status 0 when all components are ready, else 1. With `--strict` the node must also be healthy and have quorum.
   */
  async run(flags, _args, context) {
    if (await actOnWarnings(flags, context)) return 0
    if (flags.strict && flags.watch)
      throw new CommandError('--strict sets the exit status, and --watch never exits: give only one of them')
    const target = flags.node === undefined ? flags : atNode(flags, flags.node)
    const noNode = () => noNodeText(resolve(flags.dataDir))
    const rows = await loadHooks(nodeFeatures.features, 'statusRows')
    const forReader = target.remote ? await remoteRemedies(!target.remote.isSocket) : (status: NodeStatus) => status
    const show = (status: NodeStatus) =>
      context.output === 'json' ? jsonText(status, flags) : statusText(forReader(status), rows)
    if (!flags.watch) {
      const status = await statusOfNode(target)
      if (status === undefined) throw new CommandError(noNode())
      context.print(show(status))
      return status.ready && (!flags.strict || isHealthy(status)) ? 0 : 1
    }
    for (let shown = ''; ;) {
      const text = await statusOfNode(target).then(
        (status) => (status === undefined ? noNode() : show(status)),
        // Another node may be restarting.
        (error: Error) => (target.remote && shown !== '' ? error.message : Promise.reject(error)),
      )
      if (text !== shown) context.print(text)
      shown = text
      await Bun.sleep(watchPauseMs[target.remote ? 'remote' : 'local'])
    }
  },
}

/** The remedies of another machine's status must name its node, and the roles that they need. */
async function remoteRemedies(hasKubeconfig: boolean): Promise<(status: NodeStatus) => NodeStatus> {
  const { fromNode, withNeeds } = await import('../../feature/operations/cluster-health/index.ts')
  return (status) => ({
    ...status,
    warnings: status.warnings
      ?.map((one) => fromNode(one, status.node))
      .map((one) => (hasKubeconfig ? { ...one, line: withNeeds(one.line) } : one)),
  })
}

/** False if the flags ask for the status. */
async function actOnWarnings(flags: StatusFlags, context: CommandContext): Promise<boolean> {
  const { acknowledge, unacknowledge, subject, node, listCodes, watch, strict } = flags
  const code = acknowledge ?? unacknowledge
  if (code === undefined && subject !== undefined)
    throw new CommandError('--subject requires --acknowledge or --unacknowledge', usageStatus)
  if (code === undefined && !listCodes) return false
  const given = Object.entries({ acknowledge, unacknowledge, 'list-codes': listCodes, watch, strict }).flatMap(
    ([name, value]) => (value === undefined ? [] : `--${name}`),
  )
  if (given.length > 1) throw new CommandError(`give only one of ${given.join(' and ')}`, usageStatus)
  const actions = await import('./status-warnings.ts')
  if (code === undefined) await actions.listCodes(context)
  else if (acknowledge === undefined) await actions.unacknowledge(flags, { code, subject, node }, context)
  else await actions.acknowledge(flags, { code, subject, node }, context)
  return true
}

function isHealthy(status: NodeStatus): boolean {
  return unacknowledgedFailures(status) === 0 && status.quorum?.hasQuorum === true
}

/** With `--watch`, each status is printed on one line. */
function jsonText(status: NodeStatus, { watch }: StatusFlags): string {
  return JSON.stringify(status, undefined, watch ? undefined : 2)
}
