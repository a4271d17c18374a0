import type { Tunnels } from '../../../../mesh/tunnel/tunnels.ts'
import { PeerCall } from '../../../framework/peer-rpc.ts'
import { deliveryMs, type Outcome } from './delivery.ts'
import type { LedgerEntry } from './model/ledger.ts'
import type { Report } from './model/report.ts'
import type { Notification } from './notification.ts'

/** With the node's ledger, if its digest differs from the caller's. */
export type Answer = Report & { ledger?: LedgerEntry[] }

export const reportCall = new PeerCall<{ digest: string }, Answer>('notify-report', 15_000)
/** Announces that the caller's warnings have changed. The coordinator then requests its report. */
export const changedCall = new PeerCall<object, void>('notify-changed', 15_000)
export const ledgerCall = new PeerCall<{ ledger: LedgerEntry[] }, void>('notify-ledger', 15_000)
/** Each node has the receivers itself: only a name travels. */
export const sendCall = new PeerCall<{ receiver: string; message: Notification }, Outcome>(
  'notify-send',
  deliveryMs + 10_000,
)

interface Answering {
  report(digest: string, asker: string): Promise<Answer>
  changed(peer: string): void
  learn(ledger: LedgerEntry[]): Promise<void>
  sendFromHere(receiver: string, message: Notification): Promise<Outcome>
}

export function servePeerCalls(tunnels: Tunnels, open: () => Promise<Answering>): void {
  reportCall.serve(tunnels, async ({ digest }, peer) => (await open()).report(digest, peer))
  changedCall.serve(tunnels, async (_, peer) => (await open()).changed(peer))
  ledgerCall.serve(tunnels, async ({ ledger }) => (await open()).learn(ledger))
  sendCall.serve(tunnels, async ({ receiver, message }) => (await open()).sendFromHere(receiver, message))
}
