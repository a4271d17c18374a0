import type { Option } from 'commander'
import { declaredProgram } from '../../agent/cli/program.ts'
import {
  commandsBelow,
  type DeclaredCommand,
  isTargetFlag,
  subcommandsOf,
} from '../../agent/framework/command/command-tree.ts'
import { startFlags } from '../../agent/node/node-options.ts'
import { code, plain, sentence, table } from './markdown.ts'

export async function cliPage(): Promise<string[]> {
  const program = await declaredProgram()
  return [
    '# CLI reference',
    'This page lists every `skein` command with its arguments, flags and examples. `skein help COMMAND` and `man skein` show the same text.\n' +
      'The [conventions](commands.md) explain the common verbs and flags, confirmations and the exit status.',
    commandList(subcommandsOf(program)),
    '## Global flags',
    flagTable(program.options),
    'Commands that are not about the local machine also have these flags. A command that lists its own `--node` explains it.',
    flagTable(
      commandsBelow(program)
        .find(({ path }) => path === 'node list')!
        .options.filter(isTargetFlag),
    ),
    ...commandsBelow(program).flatMap(commandSection),
  ]
}

function commandList(commands: readonly DeclaredCommand[]): string {
  const link = ({ path }: DeclaredCommand) => `[skein ${path}](#skein-${path.replaceAll(' ', '-')})`
  return table(
    ['Command', 'Description'],
    commands.map((command) => [link(command), sentence(command.summary())]),
  )
}

function commandSection(command: DeclaredCommand): string[] {
  const aliases = command.aliases().map((alias) => code(`skein ${command.path.replace(/\S+$/, alias)}`))
  const head = [
    `${command.path.includes(' ') ? '###' : '##'} skein ${command.path}`,
    ...command.description().split('\n\n').map(plain),
    aliases.length === 0 ? '' : `Alias: ${aliases.join(', ')}`,
  ]
  if (command.commands.length > 0) return [...head, commandList(subcommandsOf(command))]
  const flags = command.options.filter((flag) => !flag.hidden && !isTargetFlag(flag))
  const isStartFlag = (flag: Option) => startFlags.declarations.some(({ usage }) => usage === flag.flags)
  const takesStartFlags = flags.filter(isStartFlag).length === startFlags.declarations.length
  const examples = Object.entries(command.examples).map(([line, effect]) => `# ${effect}\n${line}`)
  return [
    ...head,
    `\`\`\`text\nskein ${command.path} ${command.usage()}\n\`\`\``,
    table(
      ['Argument', 'Description'],
      command.registeredArguments.map((each) => [code(each.name()), described(each.description, each.argChoices)]),
    ),
    command.options.some(isTargetFlag) ? '' : 'This command runs on the local machine.',
    takesStartFlags ? 'This command accepts all [node flags](flags.md#node-flags).' : '',
    flagTable(takesStartFlags ? flags.filter((flag) => !isStartFlag(flag)) : flags),
    `\`\`\`sh\n${examples.join('\n\n')}\n\`\`\``,
  ]
}

function described(description: string, choices?: readonly string[]): string {
  return [sentence(description), choices && `One of ${choices.map(code).join(', ')}.`].filter(Boolean).join(' ')
}

function flagTable(flags: readonly Option[]): string {
  const rows = flags.map((flag) => {
    const fallback = String(flag.defaultValue ?? '')
    const notes = `${flag.mandatory ? ' Required.' : ''}${fallback === '' ? '' : ` Default: ${code(fallback)}.`}`
    return [code(flag.flags), described(flag.description, flag.argChoices) + notes]
  })
  return table(['Flag', 'Description'], rows)
}
