/** How a release without warning codes coordinates and reports, with its id function unchanged. It has no delays or retries. */
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { linkedMembers, type Peers } from '../../../../framework/peer-rpc.ts'
import { deliver, type Outcome } from '../delivery.ts'
import { Ledger, type LedgerEntry } from '../model/ledger.ts'
import { type Notification, notificationOf } from '../notification.ts'
import { type Answer, ledgerCall, reportCall } from '../peer-rpc.ts'
import type { Receiver } from '../receiver.ts'

interface Options {
  peers: Peers
  receivers(): Receiver[]
  sentences(): string[]
  file: string
  nowMs(): number
}

const idOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16)

function subjectOf(text: string): string {
  const head = text.split(/: | \(/)[0]!.split(' ')
  const isFigure = (word: string) => /^\(?\d/.test(word) && word.split('.').length < 4
  return (head.length >= 5 ? head : text.split(' '))
    .filter((word) => !isFigure(word))
    .sort()
    .join(' ')
}

export class OlderNotifier {
  readonly warnings = []
  readonly #ledger = new Ledger()

  constructor(readonly options: Options) {
    this.#ledger.merge(JSON.parse(readFileSync(options.file, 'utf8')).lines, options.nowMs())
  }

  async round(): Promise<void> {
    const { peers, receivers, nowMs } = this.options
    const [first, ...others] = linkedMembers(peers)
    if (first!.key !== peers.links.self) return
    const asked = others.map(({ key }) => reportCall.ask(peers.tunnels, key, { digest: '' }))
    const reports = [await this.report(), ...(await Promise.all(asked))]
    await this.learn(reports.flatMap(({ ledger = [] }) => ledger))
    const unheard = peers.members().flatMap(({ name }) => (reports.some(({ node }) => node === name) ? [] : name))
    const present = new Map(
      unheard.map((name) => [idOf(`silent ${name}`), { text: `${name} has fallen silent`, nodes: [] as string[] }]),
    )
    for (const { node, wrong } of reports) {
      for (const text of wrong) {
        const whose = /this (?:node|machine|server)/.test(text) ? node : ''
        present.getOrInsert(idOf(`${whose} ${subjectOf(text)}`), { text, nodes: [] }).nodes.push(node)
      }
    }
    for (const { name } of receivers()) {
      const open = this.#ledger.openFor(name).map(({ id, text, nodes }) => ({ id, text, nodes }))
      const wrong = [...present]
        .map(([id, rest]) => ({ id, ...rest }))
        .filter(({ id }) => !open.some((one) => one.id === id))
      const over = open.filter(({ id, nodes }) => !present.has(id) && !nodes.some((node) => unheard.includes(node)))
      if (wrong.length + over.length > 0)
        await this.sendFromHere(name, notificationOf('shop', { wrong, over }, nowMs()))
    }
    await Promise.all(others.map(({ key }) => ledgerCall.ask(peers.tunnels, key, { ledger: this.#ledger.entries })))
  }

  changed(): void {
    throw new Error('this release does not know the call')
  }

  async sent(): Promise<void> {}

  async report(): Promise<Answer> {
    const { peers, sentences } = this.options
    const linked = linkedMembers(peers).map(({ name }) => name)
    return { node: peers.links.self, wrong: sentences(), linked, ledger: this.#ledger.entries }
  }

  async learn(entries: LedgerEntry[]): Promise<void> {
    this.#ledger.merge(entries, this.options.nowMs())
    writeFileSync(this.options.file, JSON.stringify({ format: 1, lines: this.#ledger.entries }))
  }

  async sendFromHere(name: string, message: Notification): Promise<Outcome> {
    const outcome = await deliver(this.options.receivers().find((one) => one.name === name)!, message)
    this.#ledger.record(name, message.wrong, false, this.options.nowMs())
    this.#ledger.record(name, message.over, true, this.options.nowMs())
    await this.learn([])
    return outcome
  }
}
