import type { Command, Option } from 'commander'
import { type Taken, takenByArgument, takenByFlag } from './taken.ts'

/** One `complete` line for each command, flag and fixed word. */
export function fishCompletion(program: Command): string {
  const lines = program.options.map((flag) => `complete -c skein ${flagWords(flag)}`)
  const first = '"not __fish_seen_subcommand_from $commands help"'
  lines.push(`complete -c skein -n ${first} -a help -d 'show help for a command'`)
  lines.push(`complete -c skein -n '__fish_seen_subcommand_from help' -a "$commands"`)
  for (const command of program.commands) {
    const name = command.name()
    lines.push(`complete -c skein -n ${first} -a ${name} -d ${quoted(command.description())}`)
    let here = `__fish_seen_subcommand_from ${name}; and not __fish_seen_subcommand_from help`
    for (const flag of command.options.filter(({ hidden }) => !hidden))
      lines.push(`complete -c skein -n ${quoted(here)} ${flagWords(flag)}`)
    for (const argument of command.registeredArguments) {
      const taken = takenByArgument(argument)
      const words = 'words' in taken ? taken.words.join(' ') : undefined
      const condition = words === undefined ? here : `${here}; and not __fish_seen_subcommand_from ${words}`
      lines.push(`complete -c skein -n ${quoted(condition)} ${takenWords(taken)}`)
      // What comes after the words.
      if (words !== undefined) here += `; and __fish_seen_subcommand_from ${words}`
    }
  }
  return `# Completion of skein for fish, made by: skein completion fish
set -l commands ${program.commands.map((command) => command.name()).join(' ')}
complete -c skein -f
complete -c skein -s h -l help -d 'show help'
${lines.join('\n')}
`
}

function flagWords(flag: Option): string {
  const short = flag.short === undefined ? '' : `-s ${flag.short.slice(1)} `
  const taken = takenByFlag(flag)
  const value = taken === undefined ? '' : `-r ${takenWords(taken)} `
  return `${short}-l ${flag.long!.slice(2)} ${value}-d ${quoted(flag.description)}`
}

function takenWords(taken: Taken): string {
  if ('words' in taken) return `-f -a ${quoted(taken.words.join(' '))}`
  return { file: '-F', directory: "-f -a '(__fish_complete_directories)'", text: '-f' }[taken.kind]
}

function quoted(text: string): string {
  return `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`
}
