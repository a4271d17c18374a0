import type { Argument, Command, Option } from 'commander'
import { DeclaredCommand, namesOf } from '../../framework/command/command-tree.ts'

/** The value of a flag or argument: one of a few words, or a kind of value that a shell may know. */
export type CompletionValue = { words: readonly string[] } | { kind: 'file' | 'directory' | 'text' }

/** undefined for a flag that takes no value. */
export function valueOfFlag(flag: Option): CompletionValue | undefined {
  const [, name] = /<([a-z]+)/.exec(flag.flags) ?? []
  return name === undefined ? undefined : taken(name, flag.argChoices)
}

export function valueOfArgument(argument: Argument): CompletionValue {
  return taken(argument.name().replace(/s$/, ''), argument.argChoices)
}

function taken(name: string, words: readonly string[] | undefined): CompletionValue {
  if (words !== undefined) return { words }
  return { kind: name === 'file' || name === 'directory' ? name : 'text' }
}

/** The flags to offer after the command's name, without the global ones. A group offers those of all its subcommands. */
export function flagsOf(command: Command): Option[] {
  const isGroup = command instanceof DeclaredCommand && command.commands.length > 0
  const flags = (isGroup ? command.commands : [command]).flatMap(({ options }) => options)
  return flags.filter((flag, index) => !flag.hidden && flags.findIndex(({ long }) => long === flag.long) === index)
}

/** The names and aliases of the commands directly below this one. */
export function wordsBelow(command: Command): string[] {
  return command.commands.flatMap(namesOf)
}

/** Such as `/token/add`; empty for `skein` itself. */
export function pathOf(command: Command): string {
  return command instanceof DeclaredCommand ? `/${command.path.replaceAll(' ', '/')}` : ''
}
