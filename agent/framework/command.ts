import type { Command } from 'commander'
import type { Logger } from '../../mesh/logger/logger.ts'

/** What a command gets from the process. */
export interface CommandContext {
  /** Writes to standard output. */
  print(text: string): void
  /** Text for people, or JSON (`--output json`) for scripts. */
  output: 'text' | 'json'
  /** Standard output is a terminal. */
  isTerminal: boolean
  /** Standard input and standard error are terminals, so a person can be asked. */
  isInteractive: boolean
  /** Whether colours may be used on standard output. */
  color: boolean
  /** From `--config`. */
  configFile?: string
  /** Writes to standard error. Created on first use. */
  readonly log: Logger
  /** The whole command tree of `skein`. Loads every command. */
  program(): Promise<Command>
}

/** Command lines for the help and the manual page, each with a sentence that says what it does. A test parses them. */
export type Examples = Readonly<Record<`${string}skein ${string}`, string>>

/**
 * A command without subcommands, such as `skein pack`. `Flags` holds the parsed flags under commander's names
 * (`--data-dir` is `dataDir`).
 */
export interface CommandModule<Flags = Record<string, unknown>> {
  /** Whole sentences that its help shows after the summary. */
  description?: string
  /** At least one. */
  examples: Examples
  /** It runs until it is stopped, so a slow reader of its log must not block it. */
  isServer?: boolean
  /** It is about this machine, so it has no `--kubeconfig`, `--context` and `--node`. */
  isLocal?: boolean
  /** It acts on one node, so it needs `--node` with a kubeconfig. */
  needsNode?: boolean
  /**
   * A command with `--data-dir` gets its value from the configuration file. These are more keys that it gets from there;
   * `itself`: the command reads the file on its own.
   */
  configured?: readonly string[] | 'itself'
  /** Declares arguments and flags. */
  declare?(command: Command): void
  /**
   * Makes it a destructive command: it gets `--dry-run` and `--yes`, and asks on a terminal before `run`. Changes nothing,
   * and returns what `run` would take, as phrases such as "delete the backup 3f9c1a7b". An empty list skips the question.
   * It is not called in a script or with `--yes`, so `run` must check its own input.
   */
  preview?(flags: Flags, args: string[], context: CommandContext): Promise<string[]>
  /**
   * Does the work; resolves to the exit status, 0 when undefined. An error that it throws is printed as one line
   * and ends the process with status 1, or that of a CommandError.
   */
  run(flags: Flags, args: string[], context: CommandContext): Promise<number | undefined> | number | undefined
}

/** How a command or subcommand is named and listed. */
export interface CommandName {
  name: string
  /** Other names that work in the same way. The help and the completions show them. */
  aliases?: readonly string[]
  /** One line for the list of commands: it starts with a lower-case verb and has no full stop. */
  summary: string
}

/**
 * One verb of a group, such as `skein token list`. docs/reference/commands.md lists the standard verbs and flags.
 * A flag that only another subcommand of the group declares is a usage error, which names that subcommand.
 */
export interface Subcommand<Flags = Record<string, unknown>> extends CommandName, CommandModule<Flags> {}

/** A command that consists of subcommands, such as `skein token`. Flags may stand before or after the verb. */
export interface CommandGroup {
  /** Whole sentences that its help shows after the summary. */
  description?: string
  /** Declares the flags that every subcommand has, such as `--data-dir`. */
  declare?(command: Command): void
  /** All subcommands are about this machine. */
  isLocal?: boolean
  /** In the order of the help. */
  // biome-ignore lint/suspicious/noExplicitAny: each subcommand has flags of its own
  subcommands: readonly Subcommand<any>[]
  /** The name of the subcommand that runs when the command line names none. */
  defaultSubcommand?: string
  /** A word that is no verb is the first argument of the default subcommand, as in `skein network NODE`. */
  defaultTakesArgument?: boolean
  /** The name of the subcommand that runs when a URL or a path with a slash stands in place of the verb. */
  pathSubcommand?: string
}

/** A command in the command table or in a feature's manifest. */
export interface CommandEntry extends CommandName {
  /** Its arguments and flags, except `--data-dir`, belong to another program. */
  forwardsArguments?: boolean
  /** Called only when the command is asked for, so that `skein version` does not pay for the others. */
  // biome-ignore lint/suspicious/noExplicitAny: each command has flags of its own
  load(): Promise<{ command: CommandModule<any> | CommandGroup }>
}

/** An error that is shown to the user as its message only, without a stack trace. */
export class CommandError extends Error {
  constructor(
    message: string,
    readonly exitStatus = 1,
  ) {
    super(message)
    this.name = 'CommandError'
  }
}

/** The exit status for an invalid command line. */
export const usageStatus = 2
