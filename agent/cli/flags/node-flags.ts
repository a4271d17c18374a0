import { type Command, Option } from 'commander'
import { CommandError, usageStatus } from '../../framework/command.ts'
import { type GivenFlags, OptionError } from '../../framework/flags.ts'
import { type NodeOptions, nodeOptions, startFlags } from '../../node/node-options.ts'

/** The flags of `skein start` and `skein install`. Commander gets no defaults, since they would override the configuration file. */
export function declareStartFlags(command: Command): void {
  for (const { usage, help } of startFlags.declarations) command.option(usage, help)
}

/** The start flags that `skein uninstall` takes. Scripts pass the same flags to both, so some are accepted and have no effect. */
export function declareUninstallFlags(command: Command): void {
  for (const { usage, help, uninstall } of startFlags.declarations) {
    if (uninstall !== undefined) command.addOption(new Option(usage, help).hideHelp(uninstall === 'accepts'))
  }
}

/** Throws CommandError for a value that cannot be used. */
export function optionsOf(flags: GivenFlags, showsSecrets = false): NodeOptions {
  try {
    return nodeOptions(flags, showsSecrets)
  } catch (error) {
    if (error instanceof OptionError) throw new CommandError(error.message, usageStatus)
    throw error
  }
}

/** The start flags that commands look at before they are parsed. */
export interface NodeFlags {
  dataDir?: string
  join?: string
}
