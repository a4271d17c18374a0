import { isatty } from 'node:tty'
import { type Command, CommanderError } from 'commander'
import { UnsafeFileError } from '../../mesh/identity/private-file.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { k3sAdvice } from '../config/k3s-keys.ts'
import { ConfigError } from '../config/setting.ts'
import { beginCommand } from '../framework/admin-socket/client.ts'
import { type DeclaredCommand, declareCommand, findCommand, namesOf } from '../framework/command/command-tree.ts'
import { qualifyNames } from '../framework/command/standard-flags.ts'
import type { CommandEntry } from '../framework/command.ts'
import { type CommandContext, CommandError, type CommandModule, usageStatus } from '../framework/command.ts'
import { leadsToJournal } from '../framework/logging/journal.ts'
import { openLogger } from '../framework/logging/logging.ts'
import { isClientBuild } from '../framework/release.ts'
import { protectArguments } from './clients/arguments.ts'
import { applyConfiguration } from './configured-flags.ts'
import { bareProgram, type GlobalFlags } from './flags/bare-program.ts'
import { listCommands } from './help.ts'
import { declaredProgram } from './program.ts'
import { refuseForeignInput, type SelectedSubcommand, selectSubcommand } from './subcommands.ts'
import { commandTable } from './table.ts'
import { applyTarget } from './target.ts'

/** The process's output streams and environment. Tests pass their own. */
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
    isInteractive: terminal.isErrTerminal && isatty(0),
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

/** Commands of k3s, kubeadm and other tools. The nearest spelling would mislead: `server` is not `recover`. */
const equivalents = new Map(
  Object.entries({
    server: 'install or start',
    init: 'install',
    agent: 'install --join',
    join: 'install --join',
    'etcd-snapshot': 'backup',
    reset: 'uninstall',
    remove: 'node remove or uninstall',
    drain: 'kubectl drain, or node remove --drain',
    stop: 'systemctl stop skein',
    restart: 'node restart',
    history: 'log',
    rollback: 'undo',
  }),
)

/** Suggests the unknown word's equivalent, or the only command that starts with it: `stat` means status. */
function suggestedCommand({ message }: CommanderError, program: Command): string | undefined {
  const word = /unknown command '(.+?)'/.exec(message)?.[1]
  const begun = program.commands.flatMap(namesOf).filter((name) => word !== undefined && name.startsWith(word))
  const meant = equivalents.get(word ?? '') ?? (begun.length === 1 ? begun[0] : undefined)
  return meant && `unknown command '${word}' (Did you mean ${meant}?)`
}

function k3sFlagAdvice({ message }: CommanderError, command: string | undefined): string | undefined {
  if (command !== 'start' && command !== 'install') return undefined
  const advice = k3sAdvice(/unknown option '--([\w-]+)/.exec(message)?.[1] ?? '')
  return advice && `--${advice}`
}

/** Turns a permission error into advice to run as root, and drops Bun's wrong guess about a socket that it may not open. */
function failureLine(error: Error): string {
  const message = error.message.replace(': Was there a typo in the url or port?', '')
  const isDenied = ['EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')
  const isOthers = isDenied || error instanceof UnsafeFileError
  return isOthers && !isClientBuild && process.getuid!() !== 0
    ? `run it as root, for example with sudo (${message})`
    : message
}

/** commander writes its suggestion on a second line, and begins with "error:". */
function usageLine(error: CommanderError): string {
  if (error.code === 'commander.help') return 'name a command'
  const [first = '', ...rest] = error.message
    .replace(/^error: /, '')
    .replace(/\.$/, '')
    .split('\n')
  const suggestion = rest.join(' ').trim()
  return suggestion === '' ? first : `${first} ${suggestion}`
}

/** An empty path usually comes from an unset shell variable. It must not be taken for the current directory. */
function refuseEmptyPaths(command: Command): void {
  const isEmpty = (value: unknown) => typeof value === 'string' && value.trim() === ''
  const isPath = (declared: string) => declared === 'file' || declared === 'directory'
  const flag = command.options.find(
    (option) => /<(file|directory)>/.test(option.flags) && isEmpty(command.getOptionValue(option.attributeName())),
  )
  const argument = command.registeredArguments.find(
    (each, index) => isPath(each.name()) && isEmpty(command.args[index]),
  )
  const name = flag?.long ?? (argument && `<${argument.name()}>`)
  if (name !== undefined) throw new CommandError(`${name} is empty: give a path, or leave it out`, usageStatus)
}

/** The name of the command, and the words after it without the global flags, which `program` has parsed by then. */
function splitCommandLine(program: Command, argv: readonly string[]): { name?: string; words: string[] } {
  const { operands, unknown } = program.parseOptions([...argv])
  const [name, ...rest] = operands
  // `help X Y` is `X Y --help`: for an unknown X commander 15 prints the general help and does not mention the mistake.
  if (name === 'help') return { name: rest[0] === 'help' ? undefined : rest[0], words: [...rest.slice(1), '--help'] }
  // Operands may look like flags if they came after `--`, which commander has dropped.
  return { name, words: unknown.length === 0 ? ['--', ...rest] : [...rest, ...unknown] }
}

/** A command or subcommand that is ready to parse `words`. */
type Selected = SelectedSubcommand | { command: DeclaredCommand; module: CommandModule; words: string[] }

/** Loads only the command that `argv` names. undefined: there is nothing to run, and the help has been printed. */
async function selectCommand(
  program: Command,
  table: readonly CommandEntry[],
  argv: readonly string[],
): Promise<Selected | undefined> {
  listCommands(program, table, argv.includes('--all'))
  const { name, words } = splitCommandLine(program, argv)
  const command = findCommand(program, name)
  if (command === undefined) {
    // commander prints the general help, or throws what is wrong.
    await program.parseAsync(name !== undefined ? ['--', name] : argv.length > 0 ? argv : ['help'], { from: 'user' })
    return undefined
  }
  const module = (await table.find((entry) => entry.name === command.name())!.load()).command
  declareCommand(command, module)
  if (!('subcommands' in module)) return { command, module, words }
  const selected = selectSubcommand(command, module, words)
  if (selected === undefined) command.outputHelp()
  // refuseForeignInput counts the arguments.
  else selected.command.allowExcessArguments()
  return selected
}

async function runCommand(program: Command, selected: Selected, terminal: Terminal): Promise<number> {
  const { command, module, words } = selected
  await command.parseAsync(words, { from: 'user' })
  refuseEmptyPaths(program)
  refuseEmptyPaths(command)
  await applyConfiguration(program, command, module)
  if ('foreignFlags' in selected) refuseForeignInput(selected)
  const [flags, args] = [{ ...command.opts() }, [...command.args]]
  qualifyNames(command, flags, args)
  const warn = (note: string): void => terminal.err(`skein: warning: ${note}\n`)
  const context = contextFor(program.opts<GlobalFlags>(), terminal, !module.isServer)
  beginCommand(command.path)
  await using _connection = applyTarget(command, module, flags, terminal.env, warn)
  if (module.preview && (flags.dryRun || (context.isInteractive && !flags.yes))) {
    const { confirm, printDryRun } = await import('../framework/command/confirmation.ts')
    const effects = await module.preview(flags, args, context)
    if (flags.dryRun) return await printDryRun(flags, effects, context)
    if (effects.length > 0) await confirm(flags, 'Continue?', effects)
  }
  return (await module.run(flags, args, context)) ?? 0
}

/**
 * Runs `skein ARGV...` and resolves to the exit status: 0, 1 for a failure (one line on standard error), 2 for a
 * usage error (one line, with the nearest name).
 */
export async function runCommandLine(
  commandLine: readonly string[],
  terminal: Terminal,
  table: readonly CommandEntry[] = commandTable,
): Promise<number> {
  const argv =
    commandLine[0] === '--version' ? ['version', ...commandLine.slice(1)] : protectArguments(commandLine, table)
  const program = makeProgram(terminal)
  let selected: Selected | undefined
  try {
    selected = await selectCommand(program, table, argv)
    return selected === undefined ? 0 : await runCommand(program, selected, terminal)
  } catch (error) {
    if (error instanceof CommanderError) {
      if (error.exitCode === 0) return 0
      const help = selected === undefined ? 'skein help' : `skein help ${selected.command.path}`
      const advice = suggestedCommand(error, program) ?? k3sFlagAdvice(error, selected?.command.path)
      terminal.err(`skein: ${advice ?? usageLine(error)}; see ${help}\n`)
      return usageStatus
    }
    const isDebug = program.opts<GlobalFlags>().logLevel === 'debug'
    terminal.err(`skein: ${isDebug ? (error as Error).stack : failureLine(error as Error)}\n`)
    if (error instanceof ConfigError) return usageStatus
    return error instanceof CommandError ? error.exitStatus : 1
  }
}
