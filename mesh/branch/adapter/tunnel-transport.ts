import { send, TunnelReader } from '../../tunnel/tunnel-io.ts'
import type { Tunnel, Tunnels } from '../../tunnel/tunnels.ts'
import type { BranchTransport, Connection } from '../options.ts'

/** A node that does not know this version of the protocol refuses the tunnel, and counts as unreachable. */
const branchPurpose = 'branch/1'

export function tunnelTransport(tunnels: Tunnels, purpose = branchPurpose): BranchTransport {
  return {
    connect: async (peer, timeoutMs) => connectionOf(await tunnels.open(peer, { purpose }, timeoutMs)),
    listen: (accept) => tunnels.accept(purpose, (tunnel, _request, peer) => accept(connectionOf(tunnel), peer)),
  }
}

function connectionOf(tunnel: Tunnel): Connection {
  const reader = new TunnelReader(tunnel)
  return { write: (bytes) => send(tunnel, bytes), read: () => reader.chunk(), close: () => tunnel.destroy() }
}
