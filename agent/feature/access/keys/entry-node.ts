import { listNodesCall } from '../../../cluster/rpc.ts'
import type { EntryChoice } from '../../../framework/command/cluster-connection.ts'
import { RemoteCallError } from '../../../framework/command/remote-call.ts'
import { askNode, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { CommandError } from '../../../framework/command.ts'

/**
 * Connects through a node that the command will not remove. Returns its name, unless the caller is root or may not list the nodes.
 */
export async function chooseEntryNode({ remote }: RunningNodeFlags, choice: EntryChoice): Promise<string | undefined> {
  if (!remote || remote.isSocket) return undefined
  await remote.reconnect?.({ preferred: remote.node, ...choice })
  const nodes = await askNode({ dataDir: '', remote: { ...remote, node: undefined } }, listNodesCall).catch((error) => {
    if (error instanceof RemoteCallError && error.code === 403) return []
    throw error
  })
  const name = nodes.find(({ state }) => state === 'this node')?.name
  if (name === undefined || !choice.avoided?.includes(name)) return name
  throw new CommandError(
    `nothing was changed, because your kubeconfig reaches the cluster through ${name}: set its server to another node, or use a profile from skein user add`,
  )
}
