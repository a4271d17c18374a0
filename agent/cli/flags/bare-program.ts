import { Command, Option } from 'commander'
import { type LogLevel, logLevels } from '../../framework/logging/logging.ts'

/** Flags that every command has; they may stand before or after its name. */
export interface GlobalFlags {
  config?: string
  output: 'text' | 'json'
  logLevel: LogLevel
  logFormat: 'auto' | 'text' | 'json'
}

/** `skein` with its own flags and no command yet. */
export function bareProgram(): Command {
  return new Command('skein')
    .description('Kubernetes as a flock: every server is worker and control-plane peer at once.')
    .helpOption('-h, --help', 'show help')
    .helpCommand('help [command] [subcommand]', 'show help for a command')
    .configureHelp({ showGlobalOptions: true })
    .option('--config <file>', "the node's configuration file (default: /etc/skein/config.yaml)")
    .addOption(new Option('-o, --output <format>', 'format of the answer').choices(['text', 'json']).default('text'))
    .addOption(new Option('--log-level <level>', 'least level to log').choices(logLevels).default('info'))
    .addOption(
      new Option('--log-format <format>', 'auto: text on a terminal, else json')
        .choices(['auto', 'text', 'json'])
        .default('auto'),
    )
}
