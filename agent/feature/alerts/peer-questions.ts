import type { Tunnels } from '../../../mesh/tunnel/tunnels.ts'
import { Question } from '../../framework/peer-rpc.ts'
import { deliveryMs, type Outcome } from './delivery.ts'
import type { Told } from './ledger.ts'
import type { Message } from './message.ts'
import type { Report } from './trouble.ts'

/** With the node's ledger, if its digest is not that of who asks. */
export type Answer = Report & { ledger?: Told[] }

export const reportQuestion = new Question<{ digest: string }, Answer>('notify-report', 15_000)
export const ledgerQuestion = new Question<{ ledger: Told[] }, void>('notify-ledger', 15_000)
/** Each node has the receivers itself: only a name travels. */
export const sendQuestion = new Question<{ receiver: string; message: Message }, Outcome>(
  'notify-send',
  deliveryMs + 10_000,
)

interface Answering {
  report(digest: string, asker: string): Promise<Answer>
  learn(ledger: Told[]): Promise<void>
  sendFromHere(receiver: string, message: Message): Promise<Outcome>
}

export function answerPeers(tunnels: Tunnels, open: () => Promise<Answering>): void {
  reportQuestion.serve(tunnels, async ({ digest }, peer) => (await open()).report(digest, peer))
  ledgerQuestion.serve(tunnels, async ({ ledger }) => (await open()).learn(ledger))
  sendQuestion.serve(tunnels, async ({ receiver, message }) => (await open()).sendFromHere(receiver, message))
}
