import { silentEdgesOf } from '../../../../../api/object/edge-node.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { PeerKey } from '../../../../../mesh/link/links.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../../../mesh/node/index.ts'
import { UnknownPurposeError } from '../../../../../mesh/tunnel/refusal.ts'
import { purposes } from '../protocol/messages.ts'

const probeSeconds = 5
/** Otherwise repeated false reports would cost traffic, and one of them would meet a short outage. */
const refutedForMs = 600_000

export interface ProbeSources {
  node(name: string): Node | undefined
  /** This peer's open session with the edge node of that name. */
  session(name: string): { peer: PeerKey } | undefined
  responds(edge: PeerKey): Promise<boolean>
  failed(edge: PeerKey): void
  monotonicMs(): number
  log: Logger
}

/** Verifies each new report about an edge node that is linked to this peer. */
export class EdgeProbes {
  readonly #sources: ProbeSources
  readonly #nextMs = new Map<PeerKey, number>()

  constructor(sources: ProbeSources) {
    this.#sources = sources
  }

  async nodeUpdated(previous: Node, reporter: Node): Promise<void> {
    const before = new Set(silentEdgesOf(previous))
    await Promise.all(silentEdgesOf(reporter).flatMap((name) => (before.has(name) ? [] : this.#verify(name, reporter))))
  }

  async #verify(name: string, reporter: Node): Promise<void> {
    const { node, session, responds, failed, monotonicMs, log } = this.#sources
    const probed = session(name)
    if (!probed || siteOf(node(name)) !== siteOf(reporter) || monotonicMs() < (this.#nextMs.get(probed.peer) ?? 0))
      return
    this.#nextMs.set(probed.peer, monotonicMs() + refutedForMs)
    // Only a running host can end or replace its session this soon.
    if ((await responds(probed.peer)) || session(name) !== probed)
      return log.warn('an edge node responds, although it was reported as silent', {
        node: name,
        reporter: reporter.metadata?.name,
      })
    this.#nextMs.delete(probed.peer)
    failed(probed.peer)
  }
}

/** Any data counts as a response, because the refusal may wait behind other traffic on a slow line. */
export async function respondsToProbe({ links, tunnels }: NodeMesh, edge: PeerKey): Promise<boolean> {
  const receivedBytes = () => links.status(['edge']).find(({ peer }) => peer === edge)?.receivedBytes
  const before = receivedBytes()
  const isRefused = tunnels.open(edge, { purpose: purposes.probe }, probeSeconds * 1000).then(
    (tunnel) => void tunnel.destroy(),
    (error) => error instanceof UnknownPurposeError,
  )
  // In steps, so that a pause of this process does not use up the time.
  for (let second = 0; second < probeSeconds; second++) await Bun.sleep(1000)
  return (await isRefused) || receivedBytes() !== before
}
