import { pluginCommands } from '../feature/data/history/feature.ts'
import type { CommandEntry } from '../framework/command.ts'
import { commandTable } from './table.ts'

/** The commands of `kubectl skein`: those of the history, and `version`. */
export const pluginTable: readonly CommandEntry[] = commandTable.flatMap((entry) =>
  entry.name === 'version' ? entry : pluginCommands.filter(({ name }) => name === entry.name),
)
