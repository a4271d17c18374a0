import { Command, Help, Option } from 'commander'
import { type LogLevel, logLevels } from '../../framework/logging/logging.ts'

/** Flags that every command has; they may stand before or after its name. */
export interface GlobalFlags {
  config?: string
  output: 'text' | 'json'
  logLevel: LogLevel
  logFormat: 'auto' | 'text' | 'json'
}

/** commander writes `name|alias`. Aliases are listed only in the CLI reference and the manual page. */
function withoutAlias(term: string, command: Command): string {
  return term.replace(`${command.name()}|${command.alias()}`, command.name())
}

/** `skein` with its own flags and no command yet. */
export function bareProgram(): Command {
  return new Command('skein')
    .description('Kubernetes as a flock: every server is both a worker and a member of the control plane.')
    .helpOption('-h, --help', 'show help')
    .helpCommand('help [command] [subcommand]', 'show help for a command')
    .configureHelp({
      showGlobalOptions: true,
      subcommandTerm: (command) => withoutAlias(new Help().subcommandTerm(command), command),
      commandUsage: (command) => withoutAlias(new Help().commandUsage(command), command),
    })
    .option('--config <file>', "the node's configuration file (default: /etc/skein/config.yaml)")
    .addOption(new Option('-o, --output <format>', 'output format').choices(['text', 'json']).default('text'))
    .addOption(new Option('--log-level <level>', 'lowest level to log').choices(logLevels).default('info'))
    .addOption(
      new Option('--log-format <format>', 'log format; auto is text on a terminal and json otherwise')
        .choices(['auto', 'text', 'json'])
        .default('auto'),
    )
}
