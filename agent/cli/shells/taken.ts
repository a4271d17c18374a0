import type { Argument, Command, Option } from 'commander'

/** What follows a flag, or stands for an argument: one of a few words, or a kind of thing that a shell may know. */
export type Taken = { words: readonly string[] } | { kind: 'file' | 'directory' | 'text' }

/** undefined for a flag that takes nothing. */
export function takenByFlag(flag: Option): Taken | undefined {
  const [, name] = /<([a-z]+)/.exec(flag.flags) ?? []
  return name === undefined ? undefined : taken(name, flag.argChoices)
}

export function takenByArgument(argument: Argument): Taken {
  return taken(argument.name().replace(/s$/, ''), argument.argChoices)
}

function taken(name: string, words: readonly string[] | undefined): Taken {
  if (words !== undefined) return { words }
  return { kind: name === 'file' || name === 'directory' ? name : 'text' }
}

/** The flags of `skein COMMAND`, its own first; those of `skein` hold for each. */
export function flagsOf(program: Command, command: Command): Option[] {
  return [...command.options.filter(({ hidden }) => !hidden), ...program.options]
}
