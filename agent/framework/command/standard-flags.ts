/** The flags that mean the same in every command. agent/cli/conventions.test.ts checks the whole command tree. */
import { type Argument, type Command, Option } from 'commander'
import { CommandError, usageStatus } from '../command.ts'

export interface ConfirmationFlags {
  dryRun?: boolean
  yes?: boolean
}

/** A command with a `preview` gets these flags automatically. */
export function declareConfirmation(command: Command): void {
  command
    .option('--dry-run', 'show what would happen, and change nothing')
    .option('-y, --yes', 'do not ask for confirmation')
}

/** The value `wait` is undefined if neither flag is given. `byDefault` is only for the help. */
export function declareWait(command: Command, until: string, byDefault: 'yes' | 'no' | 'on a terminal'): void {
  command.option('--wait', `wait until ${until} (default: ${byDefault})`).option('--no-wait', 'do not wait for that')
}

class NamespaceOfNames extends Option {}

const isNamespacedArgument = ({ description }: Argument): boolean => description.includes('NAMESPACE/')
const isNamespacedFlag = ({ flags }: Option): boolean => flags.endsWith('<namespace/name>')

/** Adds `-n` to a command whose help asks for NAMESPACE/NAME. */
export function declareNamespaceOfNames(command: Command): void {
  if (command.options.some(({ long }) => long === '--namespace')) return
  if (command.registeredArguments.some(isNamespacedArgument) || command.options.some(isNamespacedFlag))
    command.addOption(
      new NamespaceOfNames('-n, --namespace <namespace>', 'namespace of names that are given without one'),
    )
}

/** Rewrites `-n shop data` to `shop/data` in `flags` and `args`, so that a command handles only the second form. */
export function qualifyNames(command: Command, flags: Record<string, unknown>, args: string[]): void {
  const { namespace } = flags
  if (typeof namespace !== 'string' || !command.options.some((flag) => flag instanceof NamespaceOfNames)) return
  if (!/^[a-z0-9-]+$/.test(namespace)) throw new CommandError('-n: expected the name of a namespace', usageStatus)
  const qualified = (name: string): string => {
    if (!name.includes('/')) return `${namespace}/${name}`
    if (name.startsWith(`${namespace}/`)) return name
    throw new CommandError(`${name} is not in the namespace ${namespace}: leave out -n`, usageStatus)
  }
  const declared = command.registeredArguments
  const indexes = [...args.keys()].filter((index) => isNamespacedArgument(declared[index] ?? declared.at(-1)!))
  const keys = command.options
    .filter(isNamespacedFlag)
    .map((flag) => flag.attributeName())
    .filter((key) => flags[key] !== undefined)
  // Without a name, some commands act on all namespaces.
  if (indexes.length + keys.length === 0)
    throw new CommandError(`-n needs a name in that namespace; it does not limit this command otherwise`, usageStatus)
  for (const index of indexes) args[index] = qualified(args[index]!)
  for (const key of keys) flags[key] = qualified(flags[key] as string)
}
