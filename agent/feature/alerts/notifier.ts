import { nextBackoffMs } from '../../../mesh/clock/backoff.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { within } from '../../../mesh/clock/deadline.ts'
import { readPrivateFile, writePrivateFile } from '../../../mesh/identity/private-file.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { type Election, elect, precedesThisNode } from '../../framework/election.ts'
import { failureText } from '../../framework/health.ts'
import { linkedMembers, type Peers } from '../../framework/peer-rpc.ts'
import type { NodeStatus } from '../../framework/status.ts'
import type { Warning } from '../../framework/warning.ts'
import { type Alert, idOf, type Report, troublesOf, wrongIn } from './alert.ts'
import { type AlertChanges, Debouncer } from './debouncer.ts'
import { deliver, type Outcome } from './delivery.ts'
import { Ledger, type LedgerEntry } from './ledger.ts'
import { type Notification, notificationOf } from './notification.ts'
import { type Answer, ledgerCall, reportCall, sendCall } from './peer-rpc.ts'
import type { Receiver } from './receiver.ts'
import { deliveryFailed } from './warnings.ts'

interface NotifierOptions {
  clusterName: string
  nodeName: string
  peers: Peers
  receivers(): readonly Receiver[]
  status(): Promise<Pick<NodeStatus, 'parts' | 'remarks' | 'failures'>>
  /** Holds this node's ledger: `{"format":1,"lines":[...]}`. */
  file: string
  clock: Clock
  log: Logger
}

/** What the teller knows of one receiver. */
interface Outbox {
  settling: Debouncer
  sending?: Promise<void>
  failure?: { trouble: Alert; pauseMs: number; atMs: number }
  /** The node that got the last message out, and is asked first. */
  sender?: string
}

/** Another node may be let in where one is not, but fifty wrong logins lock an account. */
const maxRefusals = 3
const deliveryBackoff = { firstMs: 10_000, maxMs: 10 * 60_000 }

/**
 * One node's share in telling people. Of the nodes that reach each other the one with the lowest number is the teller: it asks the others
 * what is wrong, and has the news sent by whichever gets through. That needs neither leader nor majority.
 */
export class Notifier {
  readonly #options: NotifierOptions
  readonly #ledger = new Ledger()
  readonly #outboxes = new Map<string, Outbox>()
  /** When a node with a lower number last asked: while it does, this one need not look. */
  #askedMs = Number.NEGATIVE_INFINITY
  #storedDigest = ''
  #storing: Promise<void> = Promise.resolve()

  private constructor(options: NotifierOptions) {
    this.#options = options
  }

  static async open(options: NotifierOptions): Promise<Notifier> {
    const notifier = new Notifier(options)
    try {
      const { lines = [] } = JSON.parse((await readPrivateFile(options.file)) ?? '{}')
      notifier.#ledger.merge(lines, options.clock.nowMs())
    } catch (error) {
      options.log.warn('what was told before cannot be read, and may be told again', { error: String(error) })
    }
    notifier.#storedDigest = notifier.#ledger.digest
    return notifier
  }

  /** At the teller: messages that do not get out. */
  get warnings(): Warning[] {
    return [...this.#outboxes].flatMap(([name, { failure }]) =>
      failure ? deliveryFailed(name, failure.trouble.text) : [],
    )
  }

  openFor(receiver: string): LedgerEntry[] {
    return this.#ledger.openFor(receiver)
  }

  /** Gives the pause until the next; none without receivers. Messages go out beside the rounds: a slow receiver holds up no other. */
  async round(): Promise<number | undefined> {
    const { clock } = this.#options
    const receivers = this.#options.receivers()
    const pauseMs = Math.min(15_000, ...receivers.map(({ afterMs }) => afterMs / 4))
    const isResting = receivers.length === 0 || clock.monotonicMs() - this.#askedMs < 2 * pauseMs
    const election = isResting ? undefined : await this.#gather()
    if (election?.isChosen) this.#tell(receivers, election.responses)
    else this.#outboxes.clear()
    return receivers.length === 0 ? undefined : pauseMs
  }

  /** Resolves when no message is on its way. */
  async sent(): Promise<void> {
    await Promise.all([...this.#outboxes.values()].map(({ sending }) => sending))
  }

  /** A receiver was removed: one that gets its name is told everything. */
  forget(receiver: string): Promise<void> {
    this.#outboxes.delete(receiver)
    this.#ledger.note(receiver, this.openFor(receiver), true, this.#options.clock.nowMs())
    return this.#store()
  }

  /** Sends a message that says nothing, the way that any would go. Throws with why it did not arrive. */
  test(receiver: string): Promise<Outcome & { node: string }> {
    return this.#send(receiver, { wrong: [], over: [] }, this.#options.nodeName)
  }

  async report(digest: string, asker: string): Promise<Answer> {
    const { peers, nodeName, clock, status } = this.#options
    const linked = linkedMembers(peers)
    if (precedesThisNode(peers, asker)) this.#askedMs = clock.monotonicMs()
    const own = this.warnings.map(({ line }) => line)
    const { wrong, confirmed } = await within(10_000, status(), () => new Error('a part of it hangs')).then(
      (told) => ({ wrong: wrongIn(told), confirmed: told.failures?.map(failureText) }),
      (error: Error) => ({ wrong: [`this node cannot tell its status: ${error.message}`], confirmed: undefined }),
    )
    return {
      node: nodeName,
      // The teller adds these itself, for the receivers that they are not about.
      wrong: wrong.filter((text) => !own.includes(text)),
      ...(confirmed?.length && { confirmed }),
      linked: linked.map(({ name }) => name),
      ...(digest !== this.#ledger.digest && { ledger: this.#ledger.lines }),
    }
  }

  learn(ledger: LedgerEntry[]): Promise<void> {
    this.#ledger.merge(ledger, this.#options.clock.nowMs())
    return this.#store()
  }

  async sendFromHere(name: string, message: Notification): Promise<Outcome> {
    const receiver = this.#options.receivers().find((known) => known.name === name)
    if (receiver === undefined) return { problem: 'it does not know this receiver yet' }
    const outcome = await deliver(receiver, message)
    // Here too: the teller may be lost before it hears of it.
    if (outcome.problem === undefined) this.#note(name, message)
    return outcome
  }

  /** By the nodes' numbers. An earlier release does not answer, and is not silent as long as it has a link. */
  async #gather(): Promise<Election<Answer>> {
    const { peers } = this.#options
    const { digest } = this.#ledger
    const election = await elect(peers, reportCall, { digest }, () => this.report(digest, peers.links.self))
    const answers = election.responses
    if (answers.some(({ ledger }) => ledger !== undefined)) {
      void this.learn(answers.flatMap(({ ledger = [] }) => ledger))
      await this.#spread()
    }
    return election
  }

  #tell(receivers: readonly Receiver[], reports: readonly Report[]): void {
    const members = this.#options.peers.members().map(({ name }) => name)
    const troubles = troublesOf(reports, members)
    const unheard = members.filter((name) => !reports.some(({ node }) => node === name))
    const nowMs = this.#options.clock.monotonicMs()
    const failures = [...this.#outboxes.values()].flatMap(({ failure }) => failure?.trouble ?? [])
    // Where all fail the cluster is off the net, and has nobody to tell that.
    if (failures.length === receivers.length) failures.length = 0
    for (const { name, afterMs } of receivers) {
      const outbox = this.#outboxes.get(name) ?? { settling: new Debouncer() }
      this.#outboxes.set(name, outbox)
      const { failure } = outbox
      const present = [...troubles, ...failures.filter((trouble) => trouble !== failure?.trouble)]
      const news = outbox.settling.look({ present, open: this.openFor(name), unheard, nowMs }, afterMs)
      if (news === undefined) outbox.failure = undefined
      else if (failure === undefined || nowMs >= failure.atMs + failure.pauseMs)
        outbox.sending ??= this.#post(name, news, outbox)
    }
  }

  async #post(receiver: string, news: AlertChanges, outbox: Outbox): Promise<void> {
    const { log, clock } = this.#options
    try {
      const { node, rejected } = await this.#send(receiver, news, outbox.sender)
      log.info('a notification went out', { receiver, node, wrong: news.wrong.length, over: news.over.length })
      if (rejected?.length)
        log.warn('the mail server does not take these addresses', { receiver, rejected: rejected.join(', ') })
      outbox.sender = node
      outbox.failure = undefined
      this.#note(receiver, news)
      await Promise.all([this.#storing, this.#spread()])
    } catch (error) {
      const trouble = { id: idOf(`receiver ${receiver}`), text: (error as Error).message, nodes: [] }
      const pauseMs = nextBackoffMs(deliveryBackoff, outbox.failure?.pauseMs)
      outbox.failure = { trouble, pauseMs, atMs: clock.monotonicMs() }
      log.warn('a notification did not go out, and is tried again', { error: trouble.text })
    }
    outbox.sending = undefined
  }

  /** One node after the other, never two at a time: it is to arrive once. */
  async #send(receiver: string, news: AlertChanges, first?: string): Promise<Outcome & { node: string }> {
    const { peers, clusterName, clock } = this.#options
    const message = notificationOf(clusterName, news, clock.nowMs())
    const failed: (Outcome & { node: string })[] = []
    for (const { key, name: node } of linkedMembers(peers).sort(
      (a, b) => Number(b.name === first) - Number(a.name === first),
    )) {
      const asked =
        key === peers.links.self
          ? this.sendFromHere(receiver, message)
          : sendCall.ask(peers.tunnels, key, { receiver, message })
      const outcome = { node, ...(await asked.catch((error: Error): Outcome => ({ problem: error.message }))) }
      if (outcome.problem === undefined) return outcome
      failed.push(outcome)
      if (failed.filter(({ isRefused }) => isRefused).length === maxRefusals) break
    }
    const telling = failed.find(({ isRefused }) => isRefused) ?? failed[0]
    throw new Error(`no node gets a message to ${receiver}; from ${telling?.node}: ${telling?.problem}`)
  }

  #note(receiver: string, { wrong, over }: AlertChanges): void {
    this.#ledger.note(receiver, wrong, false, this.#options.clock.nowMs())
    this.#ledger.note(receiver, over, true, this.#options.clock.nowMs())
    void this.#store()
  }

  /** Who misses it is found out by its digest. */
  async #spread(): Promise<void> {
    await ledgerCall.askAll(this.#options.peers, { ledger: this.#ledger.lines })
  }

  /** Never rejects, and does not wait long: a disk that fails is just what has to be told. */
  #store(): Promise<void> {
    const { file, log } = this.#options
    const write = async () => {
      const { digest, lines } = this.#ledger
      if (digest === this.#storedDigest) return
      await within(
        10_000,
        writePrivateFile(file, JSON.stringify({ format: 1, lines })),
        () => new Error('the disk hangs'),
      )
      this.#storedDigest = digest
    }
    this.#storing = this.#storing
      .then(write)
      .catch((error) => log.warn('what was told is not on the disk', { error: String(error) }))
    return this.#storing
  }
}
