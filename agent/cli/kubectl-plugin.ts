import type { onNode } from '../feature/history/commands/history-command.ts'
import { KubectlHistory } from '../feature/history/commands/kubectl-history.ts'
import type { CommandEntry, CommandModule } from '../framework/command.ts'
import { commandTable } from './table.ts'

const names = ['diff', 'log', 'restore', 'show', 'undo', 'why']
/** kubectl's own flags, which are handed back to it. */
const passedOn = ['kubeconfig', 'context', 'cluster', 'user', 'server', 'as', 'as-group']

/** The commands of `kubectl skein`: those of the history, which then ask the API as kubectl's user. */
export const pluginTable: readonly CommandEntry[] = commandTable.flatMap((entry) => {
  if (!names.includes(entry.name)) return entry.name === 'version' ? [entry] : []
  return [
    { ...entry, load: async () => ({ command: byKubectl((await entry.load()).command as ReturnType<typeof onNode>) }) },
  ]
})

function byKubectl({ of }: ReturnType<typeof onNode>): CommandModule {
  const words: string[] = []
  return {
    description: of.description,
    examples: Object.fromEntries(Object.entries(of.examples).map(([line, effect]) => [`kubectl ${line}`, effect])),
    declare(command) {
      of.declare(command)
      for (const flag of passedOn)
        command.option(`--${flag} <value>`, 'as for kubectl', (value) => words.push(`--${flag}=${value}`))
    },
    run: (flags, args, context) =>
      of.run(flags, args, context, new KubectlHistory(words, (text) => context.log.warn(text))),
  }
}
