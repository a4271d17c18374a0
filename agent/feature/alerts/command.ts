import { readFile } from 'node:fs/promises'
import { choice } from '../../framework/command/choice.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import { CommandError, type CommandModule, usageStatus } from '../../framework/command.ts'

/** Flags that are keys of a receiver's Secret, and those that name a file with the value of one. */
const plainFlags = ['webhook', 'mail', 'smtp', 'from', 'user', 'after'] as const
const fileFlags = { webhookFile: 'webhook', tokenFile: 'token', passwordFile: 'password', caFile: 'ca.crt' } as const

type NotifyFlags = RunningNodeFlags & Partial<Record<(typeof plainFlags)[number] | keyof typeof fileFlags, string>>

interface Listing {
  receivers: { name: string; target: string; afterMs: number; told: string[] }[]
  problems: string[]
}

export const command: CommandModule<NotifyFlags> = {
  declare(command) {
    command
      .addArgument(choice('action', ['add', 'list', 'test', 'remove']))
      .argument('[name]', 'of the receiver, such as ops')
      .option('--webhook <url>', 'add: where messages are posted as JSON')
      .option('--webhook-file <file>', 'add: the same from a file, for a URL with a key in it')
      .option('--token-file <file>', "add: the webhook's bearer token")
      .option('--mail <addresses>', 'add: who gets mail, with commas between', (one: string, before?: string) =>
        before ? `${before},${one}` : one,
      )
      .option('--smtp <host:port>', 'add: the mail server; smtps://HOST for TLS from the start')
      .option('--from <address>', 'add: the sender (default: the user, or the first who gets it)')
      .option('--user <name>', 'add: who logs in at the mail server')
      .option('--password-file <file>', "add: that user's password")
      .option('--ca-file <file>', "add: the authority of the server's certificate, where it is no public one")
      .option('--after <duration>', 'add: how long something is wrong before it is told (default: 1m)')
    declareDataDirectory(command)
  },
  async run(flags, [action, name], context) {
    const print = (answer: object, text: string) =>
      context.print(context.output === 'json' ? JSON.stringify(answer) : text)
    const settings = await settingsOf(flags)
    if (action !== 'add' && Object.keys(settings).length > 0)
      throw new CommandError('these flags go with skein notify add', usageStatus)
    if (action === 'list') {
      if (name !== undefined) throw new CommandError('skein notify list takes no name', usageStatus)
      const listing = await askNode<Listing>(flags, 'notify-list')
      print(listing, listingText(listing))
      return 0
    }
    if (name === undefined) throw new CommandError(`name the receiver: skein notify ${action} NAME`, usageStatus)
    if (action === 'test') {
      const { node, rejected = [] } = await askNode<{ node: string; rejected?: string[] }>(flags, 'notify-test', {
        name,
      })
      if (rejected.length > 0)
        throw new CommandError(`the mail server does not take ${rejected.join(', ')}; the others got the message`)
      print({ name, node }, `${node} has sent a message to ${name}`)
      return 0
    }
    await askNode(flags, `notify-${action}`, { name, settings })
    print(
      { name },
      action === 'add'
        ? `${name} is told what is wrong from now on: try it by skein notify test ${name}`
        : `${name} is told no more`,
    )
    return 0
  },
}

async function settingsOf(flags: NotifyFlags): Promise<Record<string, string>> {
  const settings: Record<string, string> = {}
  for (const key of plainFlags) if (flags[key] !== undefined) settings[key] = flags[key]
  for (const [flag, key] of Object.entries(fileFlags)) {
    const file = flags[flag as keyof typeof fileFlags]
    if (file === undefined) continue
    if (key in settings) throw new CommandError(`give --${key} or --${key}-file, not both`, usageStatus)
    settings[key] = await readFile(file, 'utf8').catch(({ code }) => {
      throw new CommandError(`the file with the ${key} cannot be read (${code})`)
    })
  }
  return settings
}

function listingText({ receivers, problems }: Listing): string {
  const rows = receivers.map(({ name, target, afterMs, told }) => [
    name,
    `${afterMs / 1000}s`,
    String(told.length),
    target,
  ])
  const table =
    rows.length === 0 ? 'nobody is told: see skein help notify' : tableText(['NAME', 'AFTER', 'OPEN', 'TO'], rows)
  return [table, ...problems.map((problem) => `! ${problem}`)].join('\n')
}
