import type { Tunnels } from '../../../mesh/tunnel/tunnels.ts'
import { Question } from '../../framework/peer-rpc.ts'
import type { Report } from './alert.ts'
import { deliveryMs, type Outcome } from './delivery.ts'
import type { LedgerEntry } from './ledger.ts'
import type { Notification } from './notification.ts'

/** With the node's ledger, if its digest is not that of who asks. */
export type Answer = Report & { ledger?: LedgerEntry[] }

export const reportQuestion = new Question<{ digest: string }, Answer>('notify-report', 15_000)
export const ledgerQuestion = new Question<{ ledger: LedgerEntry[] }, void>('notify-ledger', 15_000)
/** Each node has the receivers itself: only a name travels. */
export const sendQuestion = new Question<{ receiver: string; message: Notification }, Outcome>(
  'notify-send',
  deliveryMs + 10_000,
)

interface Answering {
  report(digest: string, asker: string): Promise<Answer>
  learn(ledger: LedgerEntry[]): Promise<void>
  sendFromHere(receiver: string, message: Notification): Promise<Outcome>
}

export function answerPeers(tunnels: Tunnels, open: () => Promise<Answering>): void {
  reportQuestion.serve(tunnels, async ({ digest }, peer) => (await open()).report(digest, peer))
  ledgerQuestion.serve(tunnels, async ({ ledger }) => (await open()).learn(ledger))
  sendQuestion.serve(tunnels, async ({ receiver, message }) => (await open()).sendFromHere(receiver, message))
}
