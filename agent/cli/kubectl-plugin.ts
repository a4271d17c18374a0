import { throughKubectl } from '../feature/data/history/commands/kubectl-plugin.ts'
import { history } from '../feature/data/history/feature.ts'
import type { CommandEntry } from '../framework/command.ts'
import { commandTable } from './table.ts'

/** The commands of `kubectl skein`: those of the history, and `version`. */
export const pluginTable: readonly CommandEntry[] = commandTable.flatMap((entry) => {
  if (history.commands?.includes(entry)) return [throughKubectl(entry)]
  return entry.name === 'version' ? [entry] : []
})
