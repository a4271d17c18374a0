import type { Command, Option } from 'commander'
import { commandsBelow, type DeclaredCommand } from '../../agent/framework/command/command-tree.ts'

/** The manual page skein(8), in man(7)'s macros, from what the commands declare. */
export function manualPage(program: Command, version: string): string {
  const commands = commandsBelow(program).flatMap(commandLines)
  return `${[
    `.TH SKEIN 8 "" "skein ${version}"`,
    // No hyphenation and no justification: the text is full of flags and paths. groff 1.23 reads HY and AD.
    '.nr HY 0',
    '.ds AD l',
    '.nh',
    '.ad l',
    '.SH NAME',
    'skein \\- Kubernetes node: worker and control\\-plane peer at once',
    '.SH SYNOPSIS',
    '.B skein',
    '.I command',
    '[flags]',
    '.SH DESCRIPTION',
    text(program.description()),
    'Create a cluster on the first server with',
    '.BR "skein install" ;',
    'other servers join it with a token, or with a copy of the executable that',
    '.B skein pack',
    'has created.',
    '.SH COMMANDS',
    ...commands,
    '.SH GLOBAL FLAGS',
    ...program.options.flatMap(flagLines),
    '.SH EXIT STATUS',
    '0 for success, 1 for a failure, 2 for a usage error.',
    '.SH FILES',
    '.TP',
    '.I /etc/skein/config.yaml',
    'Settings of the node, with the names of flags as keys. Files in config.yaml.d override it.',
    '.TP',
    '.I /etc/skein/nodes',
    'Records which data directories hold a node, so that a missing disk does not create a new cluster.',
    '.TP',
    '.I /var/lib/skein',
    'Keys, state, images and volumes of the node.',
    '.TP',
    '.I /etc/systemd/system/skein.service',
    'The service as',
    '.B skein install',
    'writes it.',
  ].join('\n')}\n`
}

function commandLines(command: DeclaredCommand): string[] {
  const isGroup = command.commands.length > 0
  const aliases = command.aliases().length === 0 ? [] : [`Alias: ${command.aliases().join(', ')}.`]
  const examples = Object.entries(isGroup ? {} : command.examples)
  return [
    `.SS ${text(usage(command))}`,
    ...[...command.description().split('\n\n'), ...aliases].flatMap((paragraph) => ['.PP', text(paragraph)]).slice(1),
    ...command.registeredArguments
      .filter((argument) => argument.description !== '')
      .flatMap((argument) => ['.TP', `.I ${text(argument.name())}`, text(argument.description)]),
    ...command.options.filter(({ hidden }) => !hidden).flatMap(flagLines),
    ...(examples.length === 0 ? [] : ['.PP', 'Examples:']),
    ...examples.flatMap(([line, effect]) => ['.TP', `\\fB${text(line)}\\fR`, text(effect)]),
  ]
}

function usage(command: DeclaredCommand): string {
  const words = command.registeredArguments.map((argument) => {
    const word = argument.argChoices?.join('|') ?? argument.name()
    const whole = argument.variadic ? `${word}...` : word
    return argument.required ? whole : `[${whole}]`
  })
  return ['skein', command.path, ...words].join(' ')
}

function flagLines(flag: Option): string[] {
  const words = flag.argChoices === undefined ? '' : ` (${flag.argChoices.join(', ')})`
  const usual = flag.defaultValue === undefined ? '' : ` (default: ${flag.defaultValue})`
  return ['.TP', `.B ${text(flag.flags)}`, text(`${flag.description}${words}${usual}`)]
}

/**
 * What roff would take for its own is escaped: backslashes, hyphens, and a dot or quote that begins a line. A long list without
 * spaces may go on in the next line.
 */
function text(words: string): string {
  const escaped = words.replaceAll('\\', '\\e').replaceAll('-', '\\-').replace(/^[.']/, '\\&$&')
  return escaped.replace(/,(?=\S)/g, ',\\:')
}
