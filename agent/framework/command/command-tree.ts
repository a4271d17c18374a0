/** Turns the commands' declarations into commander's tree, which parsing, help, completions and the manual page all read. */

import { Command, Option } from 'commander'
import type { CommandGroup, CommandModule, CommandName, Examples } from '../command.ts'
import { otherSpellings } from './spellings.ts'
import { declareConfirmation, declareNamespaceOfNames } from './standard-flags.ts'

/** A command or subcommand in the tree. */
export class DeclaredCommand extends Command {
  examples: Examples = {}
  /** It makes admin calls. */
  callsNode = false

  /** Such as `token add`. */
  get path(): string {
    return this.parent instanceof DeclaredCommand ? `${this.parent.path} ${this.name()}` : this.name()
  }
}

export function subcommandsOf(command: Command): DeclaredCommand[] {
  return command.commands.filter((each) => each instanceof DeclaredCommand)
}

/** Every command and subcommand below `parent`, each group before its subcommands. */
export function commandsBelow(parent: Command): DeclaredCommand[] {
  return subcommandsOf(parent).flatMap((command) => [command, ...commandsBelow(command)])
}

/** Its name, then its aliases. */
export function namesOf(command: Command): string[] {
  return [command.name(), ...command.aliases()]
}

/** A declared name wins over another spelling: `volumes backup` is not `volumes backups`. */
export function findCommand(parent: Command, word = ''): DeclaredCommand | undefined {
  const named = (name: string) => subcommandsOf(parent).filter((command) => namesOf(command).includes(name))
  return [word, ...otherSpellings(word)].flatMap(named)[0]
}

/** Adds a command by its name only, which is enough to list it. */
export function addCommand(parent: Command, { name, aliases = [], summary }: CommandName): DeclaredCommand {
  const command = new DeclaredCommand(name).copyInheritedSettings(parent) as DeclaredCommand
  parent.addCommand(
    command
      .aliases([...aliases])
      .summary(summary)
      .helpCommand(false),
  )
  return command
}

/** Gives the command its arguments, flags, subcommands and help. */
export function declareCommand(
  command: DeclaredCommand,
  module: CommandModule | CommandGroup,
  group?: CommandGroup,
): void {
  const summary = command.summary()
  const sentence = `${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`
  command.description(module.description === undefined ? sentence : `${sentence}\n\n${module.description}`)
  if ('subcommands' in module) declareGroup(command, module)
  else {
    module.declare?.(command)
    declareNamespaceOfNames(command)
    if (module.preview) declareConfirmation(command)
    group?.declare?.(command)
    if (command.callsNode && !module.isLocal && !group?.isLocal) declareTarget(command)
    command.examples = module.examples
  }
  command.addHelpText('after', () => helpAfterFlags(command))
}

const targetHeading = 'Cluster and node:'

/** A command that has these flags works from any machine. */
export const isTargetFlag = (option: Option): boolean => option.helpGroupHeading === targetHeading

function declareTarget(command: Command): void {
  const taken = command.options.map(({ long }) => long)
  const options = [
    new Option('--kubeconfig <file>', 'use this kubeconfig or profile instead of the node on this machine'),
    new Option('--context <name>', 'use this context of the kubeconfig'),
    new Option('--node <name>', 'run the command on this node'),
  ]
  for (const option of options) if (!taken.includes(option.long)) command.addOption(option.helpGroup(targetHeading))
}

function declareGroup(command: DeclaredCommand, group: CommandGroup): void {
  command.usage(group.defaultSubcommand === undefined ? '<subcommand> [options]' : '[subcommand] [options]')
  for (const subcommand of group.subcommands) {
    const child = addCommand(command, subcommand)
    declareCommand(child, subcommand, group)
    if (subcommand.name === group.defaultSubcommand) child.summary(`${subcommand.summary} (default)`)
    const [firstExample] = Object.entries(subcommand.examples)
    if (firstExample) command.examples = { ...command.examples, [firstExample[0]]: firstExample[1] }
  }
  const usual = findCommand(command, group.defaultSubcommand)
  if (usual === undefined) return
  // The default subcommand's flags work without a verb, so the group's help lists them.
  command.configureHelp({ ...command.configureHelp(), visibleOptions: () => usual.createHelp().visibleOptions(usual) })
}

function helpAfterFlags(command: DeclaredCommand): string {
  const examples = Object.entries(command.examples).map(([line, effect]) => `  # ${effect}\n  ${line}`)
  const sections = examples.length === 0 ? [] : [`Examples:\n${examples.join('\n\n')}`]
  if (command.commands.length > 0)
    sections.push(`For the flags of a subcommand: skein help ${command.path} <subcommand>`)
  return sections.map((section) => `\n${section}`).join('\n')
}
