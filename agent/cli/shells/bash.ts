import type { Command } from 'commander'
import { flagsOf, type Taken, takenByArgument, takenByFlag } from './taken.ts'

/**
 * A script for bash 4 with nothing else installed. Its table is a `case` on `COMMAND KEY`, where KEY is a flag, or the
 * place of an argument, from 0; before the command's name COMMAND is empty. A flag takes the same in every command.
 */
export function bashCompletion(program: Command): string {
  const commands = program.commands.map((command) => command.name())
  const patterns = new Map<string, Set<string>>()
  const add = (pattern: string, taken: Taken | undefined) => {
    if (taken === undefined) return
    const text = 'words' in taken ? taken.words.join(' ') : `/${taken.kind}`
    patterns.set(text, (patterns.get(text) ?? new Set()).add(pattern))
  }
  add("' 0'", { words: [...commands, 'help'] })
  add("'help 0'", { words: commands })
  for (const flag of [...program.options, ...program.commands.flatMap(({ options }) => options)]) {
    for (const name of [flag.short, flag.long]) if (name) add(`*' ${name}'`, takenByFlag(flag))
  }
  for (const command of program.commands) {
    for (const [place, argument] of command.registeredArguments.entries()) {
      add(`'${command.name()} '${argument.variadic ? `[${place}-9]*` : place}`, takenByArgument(argument))
    }
  }
  const taken = [...patterns].map(([text, all]) => `    ${[...all].join(' | ')}) taken='${text}' ;;`)
  const flags = program.commands.map(
    (command) => `    ${command.name()}) flags='${longNames(flagsOf(program, command))}' ;;`,
  )
  return `# Completion of skein for bash, made by: skein completion bash
_skein_taken() {
  taken=
  case $1 in
${taken.join('\n')}
  esac
}

_skein_flags() {
  case $1 in
${flags.join('\n')}
    *) flags='${longNames(program.options)} --version' ;;
  esac
}

_skein() {
  local index word taken flags command= flag= place=0 current=\${COMP_WORDS[COMP_CWORD]}
  for ((index = 1; index < COMP_CWORD; index++)); do
    word=\${COMP_WORDS[index]}
    case $word in
      # bash takes --flag=value apart.
      =) continue ;;
      -*) flag=$word; continue ;;
    esac
    _skein_taken "$command $flag"
    if [ -n "$flag" ] && [ -n "$taken" ]; then :
    elif [ -z "$command" ]; then command=$word
    else place=$((place + 1))
    fi
    flag=
  done
  [ "$current" != = ] || current=
  _skein_taken "$command $flag"
  if [ -z "$flag" ] || [ -z "$taken" ]; then
    _skein_taken "$command $place"
    case $current in
      -*) _skein_flags "$command"; taken=$flags ;;
    esac
  fi
  COMPREPLY=()
  case $taken in
    /file | /directory)
      compopt -o filenames 2>/dev/null
      word=-f; [ "$taken" = /file ] || word=-d
      mapfile -t COMPREPLY < <(compgen "$word" -- "$current") ;;
    /*) ;;
    *) mapfile -t COMPREPLY < <(compgen -W "$taken" -- "$current") ;;
  esac
}

complete -F _skein skein
`
}

function longNames(flags: readonly { long?: string }[]): string {
  return [...flags.map(({ long }) => long), '--help'].join(' ')
}
