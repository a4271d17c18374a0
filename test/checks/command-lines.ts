import { runCommandLine } from '../../agent/cli/command-line.ts'
import { optionsOf } from '../../agent/cli/flags/node-flags.ts'
import { commandTable } from '../../agent/cli/table.ts'
import type { CommandModule } from '../../agent/framework/command.ts'

const startsNode = ['start', 'install', 'uninstall']

/** Called instead of a command's `run`. */
type StandIn = (module: CommandModule, ...args: Parameters<CommandModule['run']>) => unknown

/** Every command as it declares itself, doing nothing when it is run; what is wrong with a command line is said as ever. */
function declaredCommands(standIn?: StandIn) {
  return commandTable.map((entry) => ({
    ...entry,
    async load() {
      const { command } = await entry.load()
      const idle = <Module extends CommandModule>(module: Module): Module => ({
        ...module,
        async run(...args: Parameters<CommandModule['run']>) {
          if (startsNode.includes(entry.name)) optionsOf({ ...(args[0] as object) })
          await standIn?.(module, ...args)
          return 0
        },
        // A preview would ask a node.
        preview: module.preview ? async () => [] : undefined,
      })
      if (!('subcommands' in command)) return { command: idle(command) }
      return { command: { ...command, subcommands: command.subcommands.map(idle) } }
    },
  }))
}

/** What the command line says of these words, '' when they make sense. */
export async function complaint(words: string[], standIn?: StandIn): Promise<string> {
  const said: string[] = []
  const terminal = { out: () => {}, err: (text: string) => void said.push(text) }
  const streams = { ...terminal, isOutTerminal: false, isErrTerminal: false, env: {} }
  await runCommandLine(words, streams, declaredCommands(standIn))
  return said.join('')
}
