import { UnknownPurposeError } from '../../../../mesh/tunnel/refusal.ts'
import { linkedMembers, PeerCall, type Peers } from '../../../framework/peer-rpc.ts'
import { type LogLimits, maxReportBytes } from './report.ts'
import type { ReportResponse } from './rpc.ts'

export const peerReportCall = new PeerCall<LogLimits>('support-report', 90_000)

/** Fetches another node's report. The transfer stops when the signal is aborted. */
export async function fetchReport(
  peers: Peers,
  node: string,
  limits: LogLimits,
  signal: AbortSignal,
): Promise<ReportResponse> {
  const peer = linkedMembers(peers).find(({ name }) => name === node)
  if (!peer) return { state: 'offline' }
  const chunks: Uint8Array[] = []
  let sizeBytes = 0
  try {
    for await (const chunk of peerReportCall.askBytes(peers.tunnels, peer.key, limits)) {
      signal.throwIfAborted()
      sizeBytes += chunk.length
      if (sizeBytes > maxReportBytes) throw new Error(`the node sent more than ${maxReportBytes} bytes`)
      chunks.push(chunk)
    }
  } catch (error) {
    if (error instanceof UnknownPurposeError) return { state: 'older-release' }
    throw error
  }
  return { state: 'collected', base64: Buffer.concat(chunks).toString('base64') }
}
