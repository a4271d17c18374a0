import type { Command, Option } from 'commander'
import { flagsOf, type Taken, takenByArgument, takenByFlag } from './taken.ts'

/** A script that works both as a file `_skein` in `fpath` and when it is sourced after `compinit`. */
export function zshCompletion(program: Command): string {
  const names = program.commands.map((command) => quoted(`${command.name()}:${command.description()}`))
  const cases = program.commands.map((command) => {
    const flags = flagsOf(program, command).flatMap(flagSpecs)
    const places = command.registeredArguments.map((argument) => {
      return quoted(`${argument.variadic ? '*' : ''}:${argument.name()}:${action(takenByArgument(argument))}`)
    })
    return `        ${command.name()}) _arguments ${[...flags, helpSpec, ...places].join(' ')} ;;`
  })
  return `#compdef skein
# Completion of skein for zsh, made by: skein completion zsh
_skein() {
  local curcontext="$curcontext" state line
  local -a commands=(
    ${[...names, quoted('help:show help for a command')].join('\n    ')}
  )
  _arguments -C ${program.options.flatMap(flagSpecs).join(' ')} ${helpSpec} '1: :->command' '*:: :->rest'
  case $state in
    command) _describe -t commands command commands ;;
    rest)
      curcontext="\${curcontext%:*:*}:skein-$words[1]:"
      case $words[1] in
${cases.join('\n')}
        help) _arguments '1: :->command' && return; _describe -t commands command commands ;;
      esac ;;
  esac
}

if [ "$funcstack[1]" = _skein ]; then _skein "$@"; else compdef _skein skein; fi
`
}

const helpSpec = "'(-h --help)'{-h,--help}'[show help]'"

/** As _arguments of zshcompsys(1) takes them, one for each name. */
function flagSpecs(flag: Option): string[] {
  const taken = takenByFlag(flag)
  const names = [flag.short, flag.long].filter((name) => name !== undefined)
  const others = flag.variadic ? '*' : `(${names.join(' ')})`
  const about = `[${flag.description.replace(/[[\]\\]/g, '\\$&')}]`
  return names.map((name) => {
    if (taken === undefined) return quoted(`${others}${name}${about}`)
    const joint = name.startsWith('--') ? '=' : '+'
    return quoted(`${others}${name}${joint}${about}:${flag.attributeName()}:${action(taken)}`)
  })
}

function action(taken: Taken): string {
  if ('words' in taken) return `(${taken.words.join(' ')})`
  return { file: '_files', directory: '_files -/', text: ' ' }[taken.kind]
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`
}
