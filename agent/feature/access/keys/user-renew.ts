import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import type { Subcommand } from '../../../framework/command.ts'
import { daysOf, shortId } from '../users/index.ts'
import { follow } from './follow.ts'
import { renew } from './renewal.ts'
import { keyStatusCall } from './rpc.ts'

const renewOwn: Subcommand<RunningNodeFlags & { days: string }> = {
  name: 'renew',
  summary: 'replace the certificate and the CA in your own kubeconfig or profile',
  description:
    'The previous certificate is revoked, so copies of the file stop working. This needs a cluster administrator.',
  examples: {
    'skein user renew --kubeconfig alice.kubeconfig': 'Renew this file before it expires, or after a lockout.',
  },
  declare(command) {
    command.option('--days <number>', 'how long the certificate is valid', '365')
  },
  async run(flags, _args, context) {
    const days = daysOf(flags.days)
    const { rotation } = await askNode(flags, keyStatusCall)
    // Until then, a new certificate could be suspended, or come with the stolen CA.
    if (rotation?.exposedSince && rotation.phase !== 'complete') await follow(flags, context, 'complete')
    const { id, file, user, toMs: expiresMs } = await renew(flags, context, { days })
    const text = `${file} has the new certificate ${shortId(id)}, valid until ${new Date(expiresMs).toISOString().slice(0, 10)}.`
    return printResult(context, { id, user: user.name, expiresMs, file }, text)
  },
}

export const subcommands = [renewOwn]
