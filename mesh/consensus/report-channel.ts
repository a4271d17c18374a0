import type { Channel, Links, PeerKey } from '../link/links.ts'
import type { Router } from '../route/router.ts'
import { decodeReportMessage, encodeReportMessage, type ReportMessage } from './report.ts'

interface ReportChannelOptions {
  links: Links
  router: Router
  received(from: PeerKey, message: ReportMessage): void
  opened(peer: PeerKey): void
}

/** Carries reports and their responses: on the protocol `report` if the link is open, and otherwise along the tree. */
export class ReportChannel {
  readonly #router: Router
  readonly #channels = new Map<PeerKey, Channel>()

  /** Before the links know any peer. */
  constructor({ links, router, received, opened }: ReportChannelOptions) {
    this.#router = router
    const receive = (from: PeerKey, bytes: Uint8Array): void => {
      const message = decodeReportMessage(bytes)
      if (message !== undefined) received(from, message)
    }
    router.serve('report', receive)
    links.serve({
      name: 'report',
      priority: 'control',
      opened: (channel) => {
        const { peer } = channel
        this.#channels.set(peer, channel)
        opened(peer)
        return {
          received: (bytes) => receive(peer, bytes),
          closed: () => {
            if (this.#channels.get(peer) === channel) this.#channels.delete(peer)
          },
        }
      },
    })
  }

  /** Returns false if there is no way to the node. A routed message may be lost. */
  send(to: PeerKey, message: ReportMessage): boolean {
    const bytes = encodeReportMessage(message)
    const channel = this.#channels.get(to)
    // The router also uses an open link, and compresses.
    const prefersRouter = channel === undefined || this.#router.table.isUp(to)
    if (prefersRouter && this.#router.send(to, 'report', bytes)) return true
    channel?.send(bytes)
    return channel !== undefined
  }
}
