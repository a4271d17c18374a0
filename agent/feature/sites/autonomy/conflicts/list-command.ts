import { printable, printableName } from '../../../../../mesh/logger/printable.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { tableText } from '../../../../framework/command/table-text.ts'
import type { CommandModule } from '../../../../framework/command.ts'
import type { ConflictSide } from '../shared/conflict.ts'
import { type Conflict, targetText } from '../shared/conflict-kind.ts'
import { getCall, listCall } from './rpc.ts'

export const command: CommandModule<RunningNodeFlags> = {
  description: 'The cluster\'s version ("main") stays in force until you decide with "skein resolve".',
  examples: {
    'skein conflicts': 'List the conflicts, oldest first.',
    'skein conflicts NAME': 'Show both versions and their authors.',
  },
  declare(command) {
    command.argument('[name]', 'name of a conflict')
    declareDataDirectory(command)
  },
  async run(flags, [name], context) {
    const isJson = context.output === 'json'
    if (name === undefined) {
      const conflicts = await askNode(flags, listCall, {})
      context.print(isJson ? JSON.stringify({ conflicts }) : listText(conflicts))
    } else {
      const conflict = await askNode(flags, getCall, { name })
      context.print(isJson ? JSON.stringify(conflict) : detailText(conflict))
    }
    return 0
  },
}

function listText(conflicts: Conflict[]): string {
  if (conflicts.length === 0) return 'There are no conflicts.'
  const rows = conflicts.map(({ metadata, spec }) => [
    metadata.name,
    spec.siteName,
    targetText(spec.target),
    spec.reason,
    printableName(spec.site.authors.join(', ')),
  ])
  return tableText(['NAME', 'SITE', 'OBJECT', 'REASON', 'CHANGED BY'], rows)
}

function detailText({ metadata, spec, status }: Conflict): string {
  const by = ({ authors, changedAt }: ConflictSide): string =>
    (authors.length > 0 ? `, changed by ${authors.join(', ')}` : '') + (changedAt ? ` at ${changedAt}` : '')
  const lines = [
    `${targetText(spec.target)}: ${spec.message}`,
    `- main, in force${by(spec.main)}`,
    `+ site ${spec.siteName}, held${by(spec.site)}`,
    '',
    ...(status?.lines.length ? status.lines : ["Main has the site's change by now."]),
    '',
    `To decide: skein resolve ${metadata.name} --keep site|main`,
  ]
  return lines.map(printable).join('\n')
}
