import type { Option } from 'commander'
import { declaredProgram } from '../../agent/cli/program.ts'
import {
  commandsBelow,
  type DeclaredCommand,
  isTargetFlag,
  subcommandsOf,
} from '../../agent/framework/command/command-tree.ts'
import { verbSynonyms } from '../../agent/framework/command/spellings.ts'
import { startFlags } from '../../agent/node/node-options.ts'
import { code, plain, sentence, table } from './markdown.ts'

/** The flags that many commands share, by the name of their group. */
type FlagGroups = ReadonlyMap<string, readonly Option[]>

export async function cliPage(): Promise<string[]> {
  const program = await declaredProgram()
  const commands = commandsBelow(program)
  const groups = flagGroupsOf(commands.find(({ path }) => path === 'node remove')!)
  return [
    '# CLI reference',
    'This page lists every `skein` command with its arguments, flags and examples. `skein help COMMAND` and `man skein` show the same text.\n' +
      'The [conventions](commands.md) explain the common verbs and flags, confirmations and the exit status.',
    commandList(subcommandsOf(program)),
    '## Global flags',
    flagTable(program.options),
    '## Common flags',
    'Each command names the groups that it takes. A command without the group `remote` runs on the local machine.\n' +
      'If a command lists one of these flags itself, its own description applies.',
    table(
      ['Group', 'Flag', 'Description'],
      [...groups].flatMap(([name, flags]) => flags.map((flag) => [code(name), ...flagRow(flag)])),
    ),
    ...otherSpellingsSection(commands),
    ...commands.flatMap((command) => commandSection(command, groups)),
  ]
}

/** `model` is a command that has all groups. */
function flagGroupsOf({ options }: DeclaredCommand): FlagGroups {
  const named = (...names: string[]) => options.filter(({ long }) => names.includes(long!))
  return new Map([
    ['data-dir', named('--data-dir')],
    ['remote', options.filter(isTargetFlag)],
    ['confirmation', named('--dry-run', '--yes')],
  ])
}

function otherSpellingsSection(commands: readonly DeclaredCommand[]): string[] {
  const aliases = commands.flatMap((command) =>
    command
      .aliases()
      .map((alias) => [command.path, command.path.replace(/\S+$/, alias)].map((path) => code(`skein ${path}`))),
  )
  const verbs = Object.entries(verbSynonyms).map(([verb, others]) => [code(verb), others.map(code).join(', ')])
  return [
    '## Other spellings',
    'Nouns such as `node` and `images` work in the singular and the plural. These spellings work too:',
    table(['Name', 'Also accepted'], [...verbs, ...aliases]),
  ]
}

function commandList(commands: readonly DeclaredCommand[]): string {
  const link = ({ path }: DeclaredCommand) => `[skein ${path}](#skein-${path.replaceAll(' ', '-')})`
  return table(
    ['Command', 'Description'],
    commands.map((command) => [link(command), sentence(command.summary())]),
  )
}

function commandSection(command: DeclaredCommand, groups: FlagGroups): string[] {
  const head = [
    `${command.path.includes(' ') ? '###' : '##'} skein ${command.path}`,
    ...command.description().split('\n\n').map(plain),
  ]
  if (command.commands.length > 0) return [...head, commandList(subcommandsOf(command))]
  const visible = command.options.filter(({ hidden }) => !hidden)
  const taken = [...groups].filter(([, group]) => takesGroup(visible, group))
  const flags = visible.filter((flag) => !taken.some(([, group]) => group.some((common) => isSame(flag, common))))
  const isStartFlag = (flag: Option) => startFlags.declarations.some(({ usage }) => usage === flag.flags)
  const takesStartFlags = visible.filter(isStartFlag).length === startFlags.declarations.length
  const examples = Object.entries(command.examples).map(([line, effect]) => `# ${effect}\n${line}`)
  return [
    ...head,
    `\`\`\`text\nskein ${command.path} ${command.usage()}\n\`\`\``,
    table(
      ['Argument', 'Description'],
      command.registeredArguments.map((each) => [code(each.name()), described(each.description, each.argChoices)]),
    ),
    takesStartFlags ? 'This command accepts all [node flags](flags.md#node-flags).' : '',
    flagTable(takesStartFlags ? flags.filter((flag) => !isStartFlag(flag)) : flags),
    taken.length === 0 ? '' : `[Common flags](#common-flags): ${taken.map(([name]) => code(name)).join(', ')}.`,
    `\`\`\`sh\n${examples.join('\n\n')}\n\`\`\``,
  ]
}

const isSame = (a: Option, b: Option): boolean => flagRow(a).join() === flagRow(b).join()

/** The command has every flag of the group. It may describe some of them in its own way, as with `--node`. */
function takesGroup(flags: readonly Option[], group: readonly Option[]): boolean {
  return (
    group.every((common) => flags.some(({ long }) => long === common.long)) &&
    group.some((common) => flags.some((flag) => isSame(flag, common)))
  )
}

function described(description: string, choices?: readonly string[]): string {
  return [sentence(description), choices && `One of ${choices.map(code).join(', ')}.`].filter(Boolean).join(' ')
}

function flagRow(flag: Option): string[] {
  const fallback = String(flag.defaultValue ?? '')
  const notes = `${flag.mandatory ? ' Required.' : ''}${fallback === '' ? '' : ` Default: ${code(fallback)}.`}`
  return [code(flag.flags), described(flag.description, flag.argChoices) + notes]
}

function flagTable(flags: readonly Option[]): string {
  return table(['Flag', 'Description'], flags.map(flagRow))
}
