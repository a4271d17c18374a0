import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { readSecretLine, readSecretText } from '../../../framework/command/secret-file.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import { CommandError, type CommandGroup, type Subcommand, usageStatus } from '../../../framework/command.ts'
import { addReceiverCall, listReceiversCall, removeReceiverCall, testReceiverCall } from './rpc.ts'
import type { ReceiverListing } from './shared/listing.ts'
import { webhookFormats } from './webhook-formats.ts'

/** Each of these flags sets the key of the same name in the receiver's Secret. */
const plainFlags = ['webhook', 'format', 'heartbeat', 'every', 'mail', 'smtp', 'from', 'user', 'tls', 'after'] as const
/** Each of these flags names a file that contains the value of a key. */
const fileFlags = {
  heartbeatFile: 'heartbeat',
  webhookFile: 'webhook',
  routingKeyFile: 'routing-key',
  templateFile: 'template',
  tokenFile: 'token',
  passwordFile: 'password',
  caFile: 'ca.crt',
} as const

type ReceiverFlags = RunningNodeFlags & Partial<Record<(typeof plainFlags)[number] | keyof typeof fileFlags, string>>

const add: Subcommand<ReceiverFlags> = {
  name: 'add',
  summary: 'add a webhook or email receiver for alerts',
  description:
    'Give a webhook URL, a heartbeat URL, or email addresses and an SMTP server. The receiver applies to the whole cluster.',
  examples: {
    'skein notify add chat --webhook-file /root/chat-url': 'Post alerts to the URL in this file.',
    'skein notify add ops --mail ops@example.org --smtp mail.example.org --user skein --password-file /root/password':
      'Send alerts by email.',
  },
  declare(command) {
    command
      .argument('<name>', 'name of the receiver, such as ops')
      .option('--webhook <url>', 'URL to which alerts are posted')
      .option('--webhook-file <file>', 'file that contains the webhook URL; use it if the URL includes a secret')
      .option('--format <format>', `${webhookFormats.join(', ')} (default: detected from the webhook URL)`)
      .option('--routing-key-file <file>', "file that contains a PagerDuty integration key; selects PagerDuty's format")
      .option('--template-file <file>', 'file that contains a JSON template, which is posted for each alert')
      .option('--heartbeat <url>', "URL of a dead man's switch, which the cluster requests periodically")
      .option('--heartbeat-file <file>', 'file that contains the heartbeat URL')
      .option('--every <duration>', 'interval of the heartbeat (default: 5m)')
      .option('--token-file <file>', "file that contains the webhook's bearer token")
      .option('--mail <addresses>', 'email recipients, separated by commas', (address: string, earlier?: string) =>
        earlier ? `${earlier},${address}` : address,
      )
      .option('--smtp <host:port>', 'SMTP server; write smtps://HOST for implicit TLS')
      .option('--from <address>', 'sender address (default: --user, or the first recipient)')
      .option('--user <name>', 'user name for the SMTP server')
      .option('--password-file <file>', 'file that contains the password for the SMTP server')
      .option('--tls <mode>', 'required, or optional for an SMTP server without TLS or a valid certificate')
      .option('--ca-file <file>', "CA certificate for the server, if a public CA did not sign the server's certificate")
      .option('--after <duration>', 'how long a problem must last before an alert is sent (default: 1m)')
  },
  async run(flags, [name = ''], context) {
    await askNode(flags, addReceiverCall, { name, settings: await settingsOf(flags) })
    const text = `added the alert receiver ${name}: test it with skein notify test ${name}`
    context.print(context.output === 'json' ? JSON.stringify({ name }) : text)
    return 0
  },
}

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: 'list the receivers and the number of open alerts for each',
  examples: { 'skein notify list': 'Show where alerts are sent, and any delivery problems.' },
  async run(flags, _args, context) {
    const listing = await askNode(flags, listReceiversCall)
    context.print(context.output === 'json' ? JSON.stringify(listing) : listingText(listing))
    return 0
  },
}

const test: Subcommand<RunningNodeFlags> = {
  name: 'test',
  summary: 'send a test message to a receiver',
  description:
    'This node tries first, then the other nodes. If the message is not delivered, the command prints why and exits with status 1.',
  examples: { 'skein notify test ops': 'Check that the receiver ops gets messages.' },
  declare(command) {
    command.argument('<name>', 'name of the receiver')
  },
  async run(flags, [name = ''], context) {
    const { node, rejected = [] } = await askNode(flags, testReceiverCall, { name })
    if (rejected.length > 0) {
      throw new CommandError(`the mail server rejected ${rejected.join(', ')}; the other recipients got the message`)
    }
    context.print(context.output === 'json' ? JSON.stringify({ name, node }) : `${node} has sent a message to ${name}`)
    return 0
  },
}

const remove: Subcommand<RunningNodeFlags> = {
  name: 'remove',
  summary: 'remove a receiver',
  examples: { 'skein notify remove chat': 'Stop sending alerts to the receiver chat.' },
  declare(command) {
    command.argument('<name>', 'name of the receiver')
  },
  async run(flags, [name = ''], context) {
    await askNode(flags, removeReceiverCall, { name })
    context.print(context.output === 'json' ? JSON.stringify({ name }) : `removed the alert receiver ${name}`)
    return 0
  },
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [add, list, test, remove] }

async function settingsOf(flags: ReceiverFlags): Promise<Record<string, string>> {
  const settings: Record<string, string> = {}
  for (const key of plainFlags) if (flags[key] !== undefined) settings[key] = flags[key]
  for (const [flag, key] of Object.entries(fileFlags)) {
    const file = flags[flag as keyof typeof fileFlags]
    if (file === undefined) continue
    if (key in settings) throw new CommandError(`give --${key} or --${key}-file, not both`, usageStatus)
    const read = key === 'template' || key === 'ca.crt' ? readSecretText : readSecretLine
    settings[key] = await read(file, key === 'ca.crt' ? '--ca-file' : `--${key}-file`)
  }
  return settings
}

function listingText({ receivers, problems }: ReceiverListing): string {
  const rows = receivers.map(({ name, target, afterMs, told }) => [
    name,
    `${afterMs / 1000}s`,
    String(told.length),
    target,
  ])
  const table =
    rows.length === 0
      ? 'no alert receivers are configured: see skein help notify'
      : tableText(['NAME', 'AFTER', 'OPEN', 'TO'], rows)
  return [table, ...problems.map((problem) => `! ${problem}`)].join('\n')
}
