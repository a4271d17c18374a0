import { type Command, CommanderError } from 'commander'
import { UnsafeFileError } from '../../mesh/identity/private-file.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { ConfigError } from '../config/setting.ts'
import type { CommandEntry } from '../framework/command/command.ts'
import { type CommandContext, CommandError, type CommandModule, usageStatus } from '../framework/command/command.ts'
import { leadsToJournal } from '../framework/logging/journal.ts'
import { openLogger } from '../framework/logging/logging.ts'
import { applyConfiguration } from './configured-flags.ts'
import { bareProgram, type GlobalFlags } from './flags/bare-program.ts'
import { declaredProgram } from './program.ts'
import { commandTable } from './table.ts'

/** What the command line touches of the process; tests give their own. */
export interface Terminal {
  out(text: string): void
  err(text: string): void
  isOutTerminal: boolean
  isErrTerminal: boolean
  env: Record<string, string | undefined>
}

function mayColor(isTerminal: boolean, env: Terminal['env']): boolean {
  return isTerminal && !env.NO_COLOR && env.TERM !== 'dumb'
}

function contextFor(flags: GlobalFlags, terminal: Terminal, isBrief: boolean): CommandContext {
  let log: Logger | undefined
  return {
    print: (text) => terminal.out(`${text}\n`),
    output: flags.output,
    configFile: flags.config,
    isTerminal: terminal.isOutTerminal,
    color: mayColor(terminal.isOutTerminal, terminal.env),
    program: declaredProgram,
    get log() {
      const format = flags.logFormat === 'auto' ? (terminal.isErrTerminal ? 'text' : 'json') : flags.logFormat
      const color = mayColor(terminal.isErrTerminal, terminal.env)
      log ??= openLogger({ level: flags.logLevel, format, color, isBrief, isJournal: leadsToJournal(2, terminal.env) })
      return log
    },
  }
}

function makeProgram(terminal: Terminal): Command {
  return bareProgram()
    .exitOverride()
    .configureOutput({ writeOut: terminal.out, writeErr: () => {}, outputError: () => {} })
    .showSuggestionAfterError(true)
}

/** Of the commands, the only one that begins so: who types `stat` means status. */
function begunCommand({ message }: CommanderError, table: readonly CommandEntry[]): string | undefined {
  const word = /unknown command '(.+?)'/.exec(message)?.[1]
  const begun = table.filter(({ name }) => word !== undefined && name.startsWith(word))
  return begun.length === 1 ? `unknown command '${word}' (Did you mean ${begun[0]!.name}?)` : undefined
}

/** What only root of this machine may open is told as such, without what Bun guesses of sockets it may not open. */
function failureLine(error: Error): string {
  const message = error.message.replace(': Was there a typo in the url or port?', '')
  const isDenied = ['EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')
  const isOthers = isDenied || error instanceof UnsafeFileError
  return isOthers && process.getuid!() !== 0 ? `run it as root, such as by sudo (${message})` : message
}

/** commander writes its suggestion on a second line, and begins with "error:". */
function usageLine(error: CommanderError): string {
  const [first = '', ...rest] = error.message
    .replace(/^error: /, '')
    .replace(/\.$/, '')
    .split('\n')
  const suggestion = rest.join(' ').trim()
  return suggestion === '' ? first : `${first} ${suggestion}`
}

/** A directory or file with an empty name is a variable that was not set, and never the current directory. */
function refuseEmptyPlaces(command: Command): void {
  const isEmpty = (value: unknown) => typeof value === 'string' && value.trim() === ''
  const isPlace = (declared: string) => declared === 'file' || declared === 'directory'
  const flag = command.options.find(
    (option) => /<(file|directory)>/.test(option.flags) && isEmpty(command.getOptionValue(option.attributeName())),
  )
  const argument = command.registeredArguments.find(
    (each, index) => isPlace(each.name()) && isEmpty(command.args[index]),
  )
  const name = flag?.long ?? (argument && `<${argument.name()}>`)
  if (name !== undefined) throw new CommandError(`${name} is empty: name a place, or leave it out`, usageStatus)
}

/** The entry that the arguments name, so that only its module is loaded. */
async function addCommands(
  program: Command,
  table: readonly CommandEntry[],
  argv: readonly string[],
  run: (module: CommandModule, command: Command) => Promise<void>,
): Promise<void> {
  for (const entry of table) {
    const command = program.command(entry.name).description(entry.summary)
    command.action(() => {})
    // A flag's value may equal a command's name; loading one module too many costs nothing else.
    if (!argv.includes(entry.name)) continue
    const module = (await entry.load()).command
    module.declare(command)
    command.action(() => run(module, command))
  }
}

/**
 * `--version` as `version`, and `help X` as `X --help`: for an unknown X commander 15 prints the general help and no
 * word of the mistake.
 */
function withoutAliases(argv: readonly string[], table: readonly CommandEntry[]): readonly string[] {
  const [first, name] = argv
  if (first === '--version') return ['version', ...argv.slice(1)]
  if (first !== 'help' || name === undefined || name.startsWith('-')) return argv
  return table.some((entry) => entry.name === name) ? [name, '--help'] : [name]
}

/**
 * Runs `skein ARGV...` and resolves to the exit status: 0, 1 for a failure (one line on standard error), 2 for a
 * command line that makes no sense (one line, with the nearest name).
 */
export async function runCommandLine(
  commandLine: readonly string[],
  terminal: Terminal,
  table: readonly CommandEntry[] = commandTable,
): Promise<number> {
  const argv = withoutAliases(commandLine, table)
  const program = makeProgram(terminal)
  let status = 0
  try {
    await addCommands(program, table, argv, async (module, command) => {
      refuseEmptyPlaces(program)
      refuseEmptyPlaces(command)
      await applyConfiguration(program, command, module)
      const context = contextFor(program.opts<GlobalFlags>(), terminal, !module.isServer)
      status = (await module.run(command.opts(), command.args, context)) ?? 0
    })
    if (argv.length === 0) program.outputHelp()
    else await program.parseAsync(argv, { from: 'user' })
    return status
  } catch (error) {
    if (error instanceof CommanderError) {
      if (error.exitCode === 0) return 0
      terminal.err(`skein: ${begunCommand(error, table) ?? usageLine(error)}; see skein help\n`)
      return usageStatus
    }
    const isDebug = program.opts<GlobalFlags>().logLevel === 'debug'
    terminal.err(`skein: ${isDebug ? (error as Error).stack : failureLine(error as Error)}\n`)
    if (error instanceof ConfigError) return usageStatus
    return error instanceof CommandError ? error.exitStatus : 1
  }
}
