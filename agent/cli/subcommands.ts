/** Finds the subcommand that a command line names, and refuses the flags and arguments that it does not use. */

import { type Command, Option } from 'commander'
import { listed } from '../framework/command/choice.ts'
import { type DeclaredCommand, findCommand, subcommandsOf } from '../framework/command/command-tree.ts'
import { CommandError, type CommandGroup, type Subcommand, usageStatus } from '../framework/command.ts'

export interface SelectedSubcommand {
  command: DeclaredCommand
  module: Subcommand
  /** The words after the group's name, without the verb. */
  words: string[]
  /** Flags that only the other subcommands declare. `command` parses them so that the error can name those subcommands. */
  foreignFlags: Option[]
}

/**
 * `words` are those after the group's name, without global flags. undefined: they ask for the help of the whole group.
 * Throws CommandError when they name no subcommand.
 */
export function selectSubcommand(
  parent: DeclaredCommand,
  group: CommandGroup,
  words: readonly string[],
): SelectedSubcommand | undefined {
  const flags = subcommandsOf(parent).flatMap(({ options }) => options)
  const { verbIndex, unknownFlag } = findVerb(words, flags)
  const verb = verbIndex === undefined ? undefined : words[verbIndex]
  if (group.pathSubcommand && verb?.includes('/'))
    return selectSubcommand(parent, group, words.toSpliced(verbIndex!, 0, group.pathSubcommand))
  if (findCommand(parent, verb) === undefined && asksForHelp(words)) return undefined
  if (group.defaultTakesArgument && verb !== undefined && findCommand(parent, verb) === undefined)
    return selectSubcommand(parent, group, words.toSpliced(verbIndex!, 0, group.defaultSubcommand!))
  const command = findCommand(parent, verb ?? group.defaultSubcommand)
  if (command === undefined) {
    const verbs = listed(group.subcommands.map(({ name }) => name))
    // After an unknown flag, the next word may be that flag's value and no verb.
    const problem =
      unknownFlag !== undefined
        ? `unknown option '${unknownFlag}'`
        : verb === undefined
          ? `name a subcommand: ${verbs}`
          : `the subcommand must be ${verbs}, not '${verb}'`
    throw new CommandError(`${problem}; see skein help ${parent.path}`, usageStatus)
  }
  return {
    command,
    module: group.subcommands.find(({ name }) => name === command.name())!,
    words: words.filter((_, index) => index !== verbIndex),
    foreignFlags: addForeignFlags(command, flags),
  }
}

function asksForHelp(words: readonly string[]): boolean {
  return words.includes('--help') || words.includes('-h')
}

/** The verb is the first word that is neither a flag nor a flag's value. */
function findVerb(words: readonly string[], flags: readonly Option[]): { verbIndex?: number; unknownFlag?: string } {
  const isFlag = (word: string) => word.length > 1 && word.startsWith('-')
  let unknownFlag: string | undefined
  for (let index = 0; index < words.length; index++) {
    const word = words[index]!
    if (word === '--') return { verbIndex: index + 1 < words.length ? index + 1 : undefined, unknownFlag }
    if (!isFlag(word)) return { verbIndex: index, unknownFlag }
    // In `--ttl=1h` and `-nshop` the word includes the value.
    const name = word.startsWith('--') ? word.split('=')[0]! : word.slice(0, 2)
    const flag = flags.find(({ long, short }) => long === name || short === name)
    if (flag === undefined) unknownFlag ??= name
    else if (flag.required && name === word) {
      index++
      while (flag.variadic && index + 1 < words.length && !isFlag(words[index + 1]!)) index++
    }
  }
  return { unknownFlag }
}

function addForeignFlags(command: Command, flags: readonly Option[]): Option[] {
  const added: Option[] = []
  for (const { long, flags: declaration } of flags) {
    if (command.options.some((own) => own.long === long)) continue
    const hidden = new Option(declaration).hideHelp()
    command.addOption(hidden)
    added.push(hidden)
  }
  return added
}

/** After parsing. Throws CommandError for a flag that belongs to another subcommand, and for too many arguments. */
export function refuseForeignInput({ command, foreignFlags }: SelectedSubcommand): void {
  const given = foreignFlags.find((flag) => command.getOptionValueSource(flag.attributeName()) === 'cli')
  if (given !== undefined) {
    const owners = subcommandsOf(command.parent!).filter(
      (other) => other !== command && other.options.some(({ long }) => long === given.long),
    )
    throw new CommandError(
      `${given.long} applies only to ${listed(owners.map(({ path }) => `skein ${path}`))}`,
      usageStatus,
    )
  }
  const declared = command.registeredArguments
  const count = declared.length
  if (declared.at(-1)?.variadic || command.args.length <= count) return
  // The extra words are not repeated: one may be a token.
  const limit = count === 0 ? 'no arguments' : count === 1 ? 'one argument' : `${count} arguments`
  throw new CommandError(`skein ${command.path} takes ${limit}; see skein help ${command.path}`, usageStatus)
}
