import { nextBackoffMs } from '../../../../mesh/clock/backoff.ts'
import { within } from '../../../../mesh/clock/deadline.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { linkedMembers, type Peer } from '../../../framework/peer-rpc.ts'
import type { NodeStatus } from '../../../framework/status.ts'
import { type Acknowledgement, type Warning, warningKey } from '../../../framework/warning.ts'
import type { Group, HealthSource } from '../cluster-health/index.ts'
import { AcknowledgementExpiry } from './acknowledgement.ts'
import { deliver, type Outcome } from './delivery.ts'
import { type IncidentOptions, Incidents } from './incidents.ts'
import { activeAlerts, alertOf, knownSilences } from './model/alert.ts'
import { type AlertChanges, Debouncer } from './model/debouncer.ts'
import type { LedgerEntry } from './model/ledger.ts'
import { clusterWarnings, type Report, uncertainNodes } from './model/report.ts'
import { deliveryFailed, statusUnavailable } from './model/warnings.ts'
import { type Notification, notificationOf } from './notification.ts'
import { areAllFailing, dueHeartbeat, mayAttempt, messagesOf, type Outbox, sendersOf } from './outbox.ts'
import { type Answer, ledgerCall, sendCall } from './peer-rpc.ts'
import type { Receiver } from './receiver.ts'
import { Reconnection } from './reconnection.ts'
import { ReportExchange } from './report-exchange.ts'
import { StoredLedger } from './stored-ledger.ts'

interface NotifierOptions extends IncidentOptions {
  clusterName: string
  /** Adds the causes and problems that this node finds in the cluster's objects. */
  diagnosed?(reports: Report[]): Report[]
  receivers(): readonly Receiver[]
  status(): Promise<Pick<NodeStatus, 'warnings'>>
  acknowledgements: { list(): Acknowledgement[]; remove(ended: readonly Acknowledgement[]): Promise<void> }
  /** Holds this node's ledger. */
  file: string
  /** Asks for a round now. */
  wake(): void
  log: Logger
}

/** Another node may be let in where one is not, but fifty wrong logins lock an account. */
const maxRefusals = 3
const deliveryBackoff = { firstMs: 10_000, maxMs: 10 * 60_000 }

/**
 * One node's share in alerting. Among the nodes that reach each other, the one with the lowest number is the coordinator: it collects
 * the others' warnings, has the notifications sent by any node that gets through, and ends the acknowledgements of cleared warnings.
 * Sending needs neither a leader nor a quorum.
 */
export class Notifier {
  readonly #options: NotifierOptions
  readonly incidents: Incidents
  readonly #ledger: StoredLedger
  readonly #reconnection: Reconnection
  readonly #outboxes = new Map<string, Outbox>()
  #expiry = new AcknowledgementExpiry()
  #removing: Promise<void> | undefined
  readonly #exchange: ReportExchange
  #publishing: Promise<unknown> | undefined

  private constructor(options: NotifierOptions) {
    this.#options = options
    this.#ledger = new StoredLedger(options.file, options.log)
    this.incidents = new Incidents(options, this.#ledger)
    this.#reconnection = new Reconnection(options)
    this.#exchange = new ReportExchange(options, {
      ledger: this.#ledger,
      warnings: () => this.#ownWarnings(),
      learn: (entries) => void this.learn(entries),
    })
  }

  static async open(options: NotifierOptions): Promise<Notifier> {
    const notifier = new Notifier(options)
    await notifier.#ledger.load(options.clock.nowMs())
    return notifier
  }

  /** At the coordinator: notifications that cannot be delivered. */
  get warnings(): Warning[] {
    return [...this.#outboxes.values()].flatMap(({ failure }) => failure?.warning ?? [])
  }

  openFor(receiver: string): LedgerEntry[] {
    return this.#ledger.openFor(receiver)
  }

  /**
   * Resolves to the pause until the next round. Notifications are sent in the
   * background, so a slow receiver does not delay the others.
   */
  async round(): Promise<number> {
    const { acknowledgements } = this.#options
    const receivers = this.#options.receivers()
    const isUnused = receivers.length === 0 && acknowledgements.list().length === 0
    const pauseMs = Math.min(isUnused ? 60_000 : 15_000, ...receivers.map(({ afterMs }) => afterMs / 4))
    const collected = !this.#exchange.isCheap() && isUnused ? undefined : await this.#exchange.collect(pauseMs)
    const reports = collected && this.#diagnosed(collected)
    if (reports !== undefined) {
      // An incident is recorded before it is alerted.
      const { groups, written } = this.incidents.track(reports, 2 * Math.min(15_000, pauseMs))
      if (written.length > 0) this.#publishing = this.#publish(written)
      this.#notify(receivers, reports, groups)
      this.#endAcknowledgements(reports)
    } else {
      this.#exchange.forget()
      this.#outboxes.clear()
      this.incidents.reset()
      this.#expiry = new AcknowledgementExpiry()
    }
    return pauseMs
  }

  /** Resolves when no message is on its way and the ledger is stored. */
  async sent(): Promise<void> {
    await Promise.all([...this.#outboxes.values()].map(({ sending }) => sending))
    await Promise.all([this.#publishing, this.#ledger.storing])
  }

  /** Call it when a receiver is removed, so that a new one of that name gets all open alerts. */
  forget(receiver: string): Promise<void> {
    this.#outboxes.delete(receiver)
    this.#ledger.record(receiver, this.openFor(receiver), true, this.#options.clock.nowMs())
    return this.#ledger.store()
  }

  /** Sends a message that says nothing, the way that any would go. Throws with why it did not arrive. */
  test(receiver: string): Promise<Outcome & { node: string }> {
    return this.#send(receiver, { wrong: [], over: [] }, sendersOf(this.#options.peers, this.#options.nodeName))
  }

  report(digest: string, asker: string): Promise<Answer> {
    return this.#exchange.report(digest, asker)
  }

  /** Another node's warnings have changed. */
  changed(peer: string): void {
    this.#exchange.forget(peer)
    this.#options.wake()
  }

  learn(ledger: LedgerEntry[]): Promise<void> {
    this.#ledger.merge(ledger, this.#options.clock.nowMs())
    return this.#ledger.store()
  }

  async sendFromHere(name: string, message: Notification): Promise<Outcome> {
    const receiver = this.#options.receivers().find((known) => known.name === name)
    if (receiver === undefined) return { problem: 'it does not know this receiver yet' }
    const problem = await this.#reconnection.obstacle(receiver, message)
    const outcome = problem === undefined ? await deliver(receiver, message) : { problem }
    // Here too: the coordinator may fail before it gets the response.
    if (outcome.problem === undefined) this.#record(name, message)
    return outcome
  }

  /** The reports of all linked nodes by member number. A node that does not respond is left out. */
  async gather(): Promise<Report[]> {
    return this.#diagnosed(await this.#exchange.gather())
  }

  async observe(): ReturnType<HealthSource['observe']> {
    const reports = await this.gather()
    // Only this node has just tried its links. The idle links of the others may lead to a node that is down.
    const linked = linkedMembers(this.#options.peers).map(({ name }) => name)
    const seen = this.incidents.observe(reports.map((one) => ({ ...one, linked })))
    return { seen, open: this.incidents.open }
  }

  #diagnosed(reports: Report[]): Report[] {
    return this.#options.diagnosed?.(reports) ?? reports
  }

  #ownWarnings(): Promise<Warning[]> {
    return within(10_000, this.#options.status(), () => new Error('a component is not responding')).then(
      ({ warnings = [] }) => warnings,
      (error: Error) => [statusUnavailable(error.message)],
    )
  }

  #notify(receivers: readonly Receiver[], reports: readonly Report[], groups: readonly Group[]): void {
    const members = this.#memberNames()
    const acknowledged = new Set(this.#options.acknowledgements.list().map(warningKey))
    const alerts = this.incidents.group(activeAlerts(reports, members, acknowledged), groups)
    const uncertain = uncertainNodes(reports, members)
    const nowMs = this.#options.clock.monotonicMs()
    const { peers, gone } = this.#options
    const lastedMs = knownSilences(peers.members().filter(({ key }) => gone().includes(key)))
    // If all receivers fail, the cluster is offline, and there is nobody to notify of that.
    const undelivered = areAllFailing(receivers, this.#outboxes) ? [] : this.warnings
    for (const receiver of receivers) {
      const { name, afterMs, way } = receiver
      const outbox = this.#outboxes.get(name) ?? { debouncer: new Debouncer() }
      this.#outboxes.set(name, outbox)
      const ofOthers = undelivered.filter(({ subject }) => subject !== name)
      const active = [...alerts, ...ofOthers.map((warning) => alertOf(warning, undefined, acknowledged))]
      const changes =
        way.kind === 'heartbeat'
          ? dueHeartbeat(receiver, receivers, this.#outboxes, nowMs)
          : outbox.debouncer.due({ active, open: this.openFor(name), uncertain, lastedMs, nowMs }, afterMs)
      if (changes === undefined) outbox.failure = undefined
      else if (mayAttempt(receiver, outbox, nowMs))
        outbox.sending ??= this.#post(name, messagesOf(receiver, changes, outbox.failure?.count), outbox)
    }
  }

  /** In the background: a write waits when there is no quorum, and alerts must not. */
  #endAcknowledgements(reports: readonly Report[]): void {
    const { acknowledgements, clock, log } = this.#options
    const members = this.#memberNames()
    const ended = this.#expiry.expired({
      acknowledgements: acknowledgements.list(),
      active: clusterWarnings(reports, members),
      uncertain: uncertainNodes(reports, members),
      nowMs: clock.monotonicMs(),
    })
    if (ended.length === 0) return
    this.#removing ??= acknowledgements
      .remove(ended)
      .then(
        () => log.info('acknowledged warnings have cleared', { codes: ended.map(({ code }) => code).join(', ') }),
        (error) => log.warn('acknowledgements of cleared warnings cannot be removed yet', { error: String(error) }),
      )
      .finally(() => {
        this.#removing = undefined
      })
  }

  #memberNames(): string[] {
    return this.#options.peers.members().map(({ name }) => name)
  }

  async #post(receiver: string, messages: AlertChanges[], outbox: Outbox): Promise<void> {
    const { log, clock } = this.#options
    // A node that has just failed would delay each message by a timeout.
    const spreading: Promise<void>[] = []
    try {
      for (const changes of messages) {
        const senders = sendersOf(this.#options.peers, outbox.sender, outbox.failure?.count)
        const { node, rejected } = await this.#send(receiver, changes, senders)
        const isHeartbeat = changes.wrong.length + changes.over.length === 0
        if (!isHeartbeat)
          log.info('notification sent', { receiver, node, wrong: changes.wrong.length, over: changes.over.length })
        if (rejected?.length)
          log.warn('the mail server rejected these addresses', { receiver, rejected: rejected.join(', ') })
        outbox.sender = node
        outbox.sentMs = clock.monotonicMs()
        outbox.failure = undefined
        this.#record(receiver, changes)
        if (!isHeartbeat) spreading.push(this.#spread(receiver, changes))
      }
    } catch (error) {
      const warning = deliveryFailed(receiver, (error as Error).message)
      const pauseMs = nextBackoffMs(deliveryBackoff, outbox.failure?.pauseMs)
      outbox.failure = { warning, pauseMs, atMs: clock.monotonicMs(), count: (outbox.failure?.count ?? 0) + 1 }
      log.warn('failed to send a notification; trying again', { error: warning.text })
    }
    await Promise.all(spreading)
    outbox.sending = undefined
  }

  /** One node after the other, never two at a time: it is to arrive once. */
  async #send(receiver: string, changes: AlertChanges, senders: Peer[]): Promise<Outcome & { node: string }> {
    const { peers, clusterName, clock } = this.#options
    const message = notificationOf(clusterName, changes, clock.nowMs())
    const failed: (Outcome & { node: string })[] = []
    for (const { key, name: node } of senders) {
      const asked =
        key === peers.links.self
          ? this.sendFromHere(receiver, message)
          : sendCall.ask(peers.tunnels, key, { receiver, message })
      const outcome = { node, ...(await asked.catch((error: Error): Outcome => ({ problem: error.message }))) }
      if (outcome.problem === undefined) return outcome
      failed.push(outcome)
      if (failed.filter(({ isRefused }) => isRefused).length === maxRefusals) break
    }
    const clearest = failed.find(({ isRefused }) => isRefused) ?? failed[0]
    throw new Error(`no node can deliver a message to ${receiver}; from ${clearest?.node}: ${clearest?.problem}`)
  }

  #record(receiver: string, { wrong, over }: AlertChanges): void {
    this.#ledger.record(receiver, wrong, false, this.#options.clock.nowMs())
    this.#ledger.record(receiver, over, true, this.#options.clock.nowMs())
    void this.#ledger.store()
  }

  /** Sends the entries of one notification to all nodes. A node that misses them gets them with its next report. */
  async #spread(receiver: string, { wrong, over }: AlertChanges): Promise<void> {
    const ids = new Set([...wrong, ...over].map(({ id }) => id))
    const ledger = this.#ledger.entries.filter((entry) => entry.receiver === receiver && ids.has(entry.id))
    await this.#publish(ledger)
  }

  #publish(ledger: LedgerEntry[]): Promise<unknown> {
    return Promise.all([this.#ledger.store(), ledgerCall.askAll(this.#options.peers, { ledger })])
  }
}
