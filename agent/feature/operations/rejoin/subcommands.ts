import { invitationProof } from '../../../../mesh/identity/rejoin/invitation.ts'
import { endOfWaiting } from '../../../cluster/recovery/end-of-waiting.ts'
import { listAwaitedCall } from '../../../cluster/rpc.ts'
import { tokenOfFlag } from '../../../cluster/token-source.ts'
import { declareRecoveryKey, type RecoveryFlags, readRecoveryKey } from '../../../framework/command/recovery-input.ts'
import { askNode, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import type { Subcommand } from '../../../framework/command.ts'
import { invitationTargetsCall, inviteCall, rejoinCall } from './rpc.ts'

/** A restored node and its former members have no links, so they cannot pass calls on to each other. */
const connectDirectly = ({ remote }: RunningNodeFlags) => remote?.reconnect?.({ preferred: remote.node })

const admit: Subcommand<RunningNodeFlags & RecoveryFlags> = {
  name: 'admit',
  summary: 'let former members rejoin after a restore or recovery',
  description:
    'Run this on the restored node, or name that node with --node. The nodes rejoin automatically, with their volumes and unmerged changes. A backup does not know of later removals, so leave out every node that was removed or stolen since.',
  examples: {
    'skein node admit server-2 server-3 --recovery-key-file /root/skein-recovery-key': 'Let these two nodes rejoin.',
  },
  declare(command) {
    command.argument('<names...>', 'names of the nodes, as skein node list --awaited shows them')
    declareRecoveryKey(command)
  },
  async preview(flags, args) {
    await connectDirectly(flags)
    const names = args.flat()
    // It refuses a node that cannot be admitted.
    await askNode(flags, invitationTargetsCall, { names })
    return [`admit ${names.join(', ')}`, ...endOfWaiting(await askNode(flags, listAwaitedCall), names)]
  },
  async run(flags, args, context) {
    await connectDirectly(flags)
    const names = args.flat()
    const { lineage, keys, recoveryPublicKey } = await askNode(flags, invitationTargetsCall, { names })
    const recoveryKey = await readRecoveryKey(flags)
    if (recoveryKey.publicKey !== recoveryPublicKey)
      context.log.warn("this is not the restored cluster's recovery key: only nodes that know it as theirs will accept")
    const proofs = Object.fromEntries(keys.map((key) => [key, invitationProof(recoveryKey, lineage, key)]))
    await askNode(flags, inviteCall, { proofs })
    context.print(
      context.output === 'json'
        ? JSON.stringify({ names })
        : `admitted: ${names.join(', ')}. Each node rejoins when it next asks; skein status shows which are still awaited`,
    )
    return 0
  },
}

const rejoin: Subcommand<RunningNodeFlags> = {
  name: 'rejoin',
  needsNode: true,
  summary: 'move this node to its restored or recovered cluster with a token',
  description:
    'Use this where skein node admit does not work: the node joined after the backup, cannot find the restored node, or the cluster has no recovery key. The node keeps its name, volumes and unmerged changes, and restarts.',
  examples: { 'skein node rejoin /root/skein.token': 'Rejoin with a token from the restored node.' },
  declare(command) {
    command.argument('<token>', 'a join token of the restored cluster, or a file that contains one')
  },
  async run(flags, [token = ''], context) {
    await connectDirectly(flags)
    const response = await askNode(flags, rejoinCall, { token: await tokenOfFlag(token) })
    const reboot = response.needsReboot ? '. Its pod range has changed, so reboot this server' : ''
    context.print(
      context.output === 'json' ? JSON.stringify(response) : `this node has rejoined, and restarts now${reboot}`,
    )
    return 0
  },
}

export const subcommands = [admit, rejoin]
