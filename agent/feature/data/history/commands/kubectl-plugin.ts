import { type CommandEntry, CommandError, type CommandModule } from '../../../../framework/command.ts'
import { ApiHistory } from './api-history.ts'
import { kubectlTransport } from './api-transports.ts'
import type { onNode } from './history-command.ts'

/** kubectl's own flags, which are passed back to it. */
const kubectlFlags = ['kubeconfig', 'context', 'cluster', 'user', 'server', 'as', 'as-group']

/** A history command as `kubectl skein` runs it: it queries the API as kubectl's user instead of the node on this machine. */
export async function throughKubectl(entry: CommandEntry): Promise<CommandModule> {
  const { of } = (await entry.load()).command as ReturnType<typeof onNode>
  const words: string[] = []
  return {
    description: of.description,
    examples: Object.fromEntries(Object.entries(of.examples).map(([line, effect]) => [`kubectl ${line}`, effect])),
    declare(command) {
      of.declare(command)
      for (const flag of kubectlFlags)
        command.option(`--${flag} <value>`, 'passed to kubectl', (value) => words.push(`--${flag}=${value}`))
    },
    run: (flags, args, context) =>
      of.run(
        flags,
        args,
        context,
        new ApiHistory(
          kubectlTransport(words, (text) => context.log.warn(text)),
          refuseExport,
        ),
      ),
  }
}

function refuseExport(): never {
  throw new CommandError('kubectl cannot export the history: as an administrator, run skein log --export DIRECTORY')
}
