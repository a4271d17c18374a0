import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { declareWait } from '../../../framework/command/standard-flags.ts'
import { CommandError, type CommandGroup, type Subcommand } from '../../../framework/command.ts'
import { type EncryptionStatus, encryptCall, statusCall } from './rpc.ts'
import { statusText } from './status-text.ts'

/** The command stops waiting after this long without progress. */
const patienceMs = 5 * 60_000

const encrypt: Subcommand<RunningNodeFlags & { forgetHistory?: boolean; wait?: boolean }> = {
  name: 'encrypt',
  summary: 'wait until all Secrets are encrypted, and erase unencrypted history',
  examples: {
    'skein secrets encrypt': 'Wait for the encryption after an upgrade or a restore.',
    'skein secrets encrypt --forget-history': 'Also erase the unencrypted versions of Secrets from every node.',
  },
  declare(command) {
    command.option('--forget-history', 'permanently erase the unencrypted versions of Secrets from the change history')
    declareWait(command, 'all Secrets are encrypted', 'yes')
  },
  preview: async ({ forgetHistory }) =>
    forgetHistory ? ['erase the unencrypted versions of Secrets from the history of every node'] : [],
  async run(flags, _arguments, context) {
    await askNode(flags, encryptCall, { forgetsHistory: flags.forgetHistory === true })
    const status = await (flags.wait === false ? askNode(flags, statusCall) : finished(flags))
    context.print(context.output === 'json' ? JSON.stringify(status) : statusText(status))
    return 0
  },
}

const status: Subcommand<RunningNodeFlags> = {
  name: 'status',
  summary: 'show whether Secrets are encrypted, and where unencrypted copies remain',
  examples: { 'skein secrets status': 'Show the state of the encryption.' },
  async run(flags, _arguments, context) {
    const status = await askNode(flags, statusCall)
    context.print(context.output === 'json' ? JSON.stringify(status) : statusText(status))
    return 0
  },
}

async function finished(flags: RunningNodeFlags): Promise<EncryptionStatus> {
  let last: EncryptionStatus | undefined
  for (
    let progressMs = performance.now();
    performance.now() - progressMs < patienceMs;
    await Bun.sleep(flags.remote ? 2000 : 200)
  ) {
    const status = await askNode(flags, statusCall)
    if (status.state === 'enabled' && !status.erasure?.some(({ state }) => state === 'erasing')) return status
    if (!Bun.deepEquals(status, last)) progressMs = performance.now()
    last = status
  }
  throw new CommandError(
    'no progress for 5 minutes; the nodes keep trying: check "skein status" and "skein secrets status"',
  )
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [status, encrypt] }
