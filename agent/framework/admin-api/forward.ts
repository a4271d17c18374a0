/** Passes an admin call on to its target node. The full peer that received it has authorized and audited it. */
import { ApiError } from '../../../api/object/api-error.ts'
import { UnknownPurposeError } from '../../../mesh/tunnel/refusal.ts'
import { send, TunnelReader } from '../../../mesh/tunnel/tunnel-io.ts'
import type { Tunnel, Tunnels } from '../../../mesh/tunnel/tunnels.ts'
import { AdminRefusal } from '../admin-rpc.ts'
import type { CommandAuthor } from '../author/command-author.ts'
import type { Peers } from '../peer-rpc.ts'
import { type AdminNode, type CallRequest, prepareCall } from './dispatch.ts'
import { checkRequestSize, decodeRequest, decodeResponse, encodeRequest, encodeResponse, type Part } from './wire.ts'

const purpose = 'admin-call'

export async function* forwardCall(
  { tunnels, members }: Omit<Peers, 'links'>,
  { name, fields, node }: Required<CallRequest>,
  { user, command, session, certificateId = '' }: CommandAuthor,
  signal: AbortSignal,
): AsyncGenerator<Part> {
  const peer = members().find((member) => member.name === node)
  if (!peer) throw new AdminRefusal(`no node is named ${node}: see skein node list`)
  const tunnel = await tunnels
    .open(peer.key, { purpose, metadata: { name, user, command, session, certificateId } })
    .catch((error) => {
      if (!(error instanceof UnknownPurposeError))
        throw new ApiError(503, 'ServiceUnavailable', `${node} cannot be reached: see skein health`)
      throw new ApiError(
        503,
        'ServiceUnavailable',
        `${node} is still starting, or its release takes no commands from other nodes`,
      )
    })
  const reader = new TunnelReader(tunnel)
  const close = () => tunnel.destroy()
  signal.addEventListener('abort', close)
  try {
    signal.throwIfAborted()
    tunnel.end(encodeRequest(fields))
    yield* decodeResponse(() => reader.chunk(), node)
  } finally {
    signal.removeEventListener('abort', close)
    close()
  }
}

/** Only full peers may open the tunnel. They hold the cluster's keys, so trusting them gives them nothing new. */
export function serveForwardedCalls(tunnels: Tunnels, self: AdminNode): void {
  const respond = async (tunnel: Tunnel, metadata: Record<string, string>) => {
    for await (const chunk of encodeResponse(partsFor(self, tunnel, metadata))) await send(tunnel, chunk)
    tunnel.end(null)
  }
  tunnels.accept(purpose, (tunnel, { metadata = {} }) => {
    respond(tunnel, metadata).catch((error) => tunnel.destroy(error))
  })
}

async function* partsFor(self: AdminNode, tunnel: Tunnel, metadata: Record<string, string>): AsyncGenerator<Part> {
  const { name = '', user = '', command = '', session = '' } = metadata
  const closed = new AbortController()
  tunnel.on('close', () => closed.abort())
  const reader = new TunnelReader(tunnel)
  const chunks: Uint8Array[] = []
  let sizeBytes = 0
  for (let chunk = await reader.chunk(); chunk !== undefined; chunk = await reader.chunk()) {
    sizeBytes += chunk.length
    checkRequestSize(sizeBytes)
    chunks.push(chunk)
  }
  const author: CommandAuthor = { user, command, session, certificateId: metadata.certificateId }
  // The sender writes the history, because this node may be an edge node, or about to restart.
  const call = prepareCall({ ...self, record: undefined }, { name, fields: decodeRequest(Buffer.concat(chunks)) })
  yield* call.run(author, closed.signal)
  if (author.hasWritten) yield { hasWritten: true }
}
