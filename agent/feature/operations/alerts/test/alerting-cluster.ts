import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { linkedPeers } from '../../../../framework/test/peers.ts'
import type { Acknowledgement, Warning } from '../../../../framework/warning.ts'
import type { Sighting } from '../../cluster-health/index.ts'
import type { AcknowledgeSources } from '../acknowledge.ts'
import type { Notification } from '../notification.ts'
import { Notifier } from '../notifier.ts'
import { servePeerCalls } from '../peer-rpc.ts'
import { parseReceiver } from '../receiver.ts'

/** A warning as a test needs it, without a definition. */
export function warningOf(code: string, line: string, fields: Partial<Warning> = {}): Warning {
  return { code, subject: '', severity: 'warning', scope: 'node', text: line, remedy: 'Fix it.', line, ...fields }
}

/** Notifiers s1, s2 ... in one process, with a simulated clock and a real webhook on loopback. */
export class AlertingCluster {
  /** The active warnings, by node. */
  readonly warnings: Record<string, Warning[]> = {}
  /** Nodes and receivers that the webhook refuses. */
  readonly barred = new Set<string>()
  readonly notifications: Notification[] = []
  readonly nodes = new Map<string, Notifier>()
  acknowledgements: Acknowledgement[] = []
  published: Warning[] = []
  heartbeats = 0
  /** Replaces keys of every receiver's Secret. */
  settings: Record<string, string> = {}
  hasQuorum = true
  gone: string[] = []
  sightings: Sighting[] = []
  sites: Record<string, string> = {}
  /** Nodes that cannot connect to the webhook. */
  readonly offline = new Set<string>()
  readonly #directory = mkdtempSync(join(tmpdir(), 'skein-alerts-'))
  readonly #linked: ReturnType<typeof linkedPeers>
  readonly #receivers: string[]
  readonly #arrived: string[] = []
  readonly #woken = new Set<string>()
  readonly #closedUrl: string
  #nowMs = 1e12

  readonly webhook = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    fetch: async (request) => {
      const [, receiver = '', node = ''] = new URL(request.url).pathname.split('/')
      if (request.headers.get('authorization') !== 'Bearer hush') return new Response('', { status: 401 })
      if (this.barred.has(node) || this.barred.has(receiver)) return Response.redirect('/elsewhere')
      if (request.method === 'GET') return new Response(String(++this.heartbeats))
      const notification = (await request.json()) as Notification
      this.notifications.push(notification)
      this.#arrived.push(`${receiver} by ${node}: ${notification.text.split('\n').slice(1).join(' | ')}`)
      return new Response()
    },
  })

  readonly #store: AcknowledgeSources['store'] = {
    list: () => this.acknowledgements,
    add: async (added) => void this.acknowledgements.push(...added),
    remove: async (removed) => {
      this.acknowledgements = this.acknowledgements.filter((one) => !removed.includes(one))
    },
  }

  private constructor(count: number, receivers: string[]) {
    this.#linked = linkedPeers(count, 0)
    this.#receivers = receivers
    using closed = Bun.serve({ hostname: '127.0.0.1', port: 0, fetch: () => new Response() })
    this.#closedUrl = closed.url.href
  }

  static async open(count: number, { receivers = ['ops'] } = {}): Promise<AlertingCluster> {
    const cluster = new AlertingCluster(count, receivers)
    for (const { tunnels, links } of cluster.#linked.all) {
      writeFileSync(join(cluster.#directory, links.self), '{"lines":[]}', { mode: 0o600 })
      await cluster.restart(links.self)
      servePeerCalls(tunnels, async () => cluster.nodes.get(links.self)!)
    }
    return cluster
  }

  get network() {
    return this.#linked.network
  }

  /** The calls between nodes since the last read. */
  takeCalls(): string[] {
    return this.#linked.calls.splice(0)
  }

  notifier(name: string): Notifier {
    return this.nodes.get(name)!
  }

  async restart(nodeName: string): Promise<void> {
    const peers = this.#linked.all.find(({ links }) => links.self === nodeName)!
    const receivers = () =>
      this.#receivers.map((name) =>
        parseReceiver(name, {
          [name === 'heartbeat' ? name : 'webhook']:
            `${this.offline.has(nodeName) ? this.#closedUrl : this.webhook.url}${name}/${nodeName}/hush`,
          token: 'hush\r\n',
          ...this.settings,
        }),
      )
    const warnings = () => [
      ...this.published,
      ...(this.warnings[nodeName] ?? []),
      ...this.nodes.get(nodeName)!.warnings,
    ]
    const nowMs = () => this.#nowMs
    const node = await Notifier.open({
      peers,
      receivers,
      file: join(this.#directory, nodeName),
      clusterName: 'shop',
      nodeName,
      facts: {
        nodes: () =>
          peers.members().map(({ name }) => {
            return {
              name,
              site: this.sites[name],
              isInHomeSite: this.sites[name] === 'office',
              isVoter: true,
              isEdge: false,
              isGone: this.gone.includes(name),
              verdict: 'dead',
            }
          }),
        sightings: () => this.sightings.filter(({ by }) => by === nodeName),
        impact: () => ({ facts: [], volumeWarnings: new Set() }),
      },
      status: async () => ({ warnings: warnings().map((one) => ({ ...one, acknowledged: false })) }),
      acknowledgements: this.#store,
      hasLeader: () => this.hasQuorum,
      published: () => this.published,
      gone: () => this.gone,
      wake: () => this.#woken.add(nodeName),
      clock: { nowMs, monotonicMs: nowMs },
      log: silentLogger,
    })
    this.nodes.set(nodeName, node)
  }

  /** What the admin calls of this node work with. */
  sourcesAt(name: string): AcknowledgeSources {
    return {
      store: this.#store,
      acceptedRisks: { ...this.#store, list: () => [] },
      risks: async () => [],
      gather: () => this.notifier(name).gather(),
      members: () => [...this.nodes.keys()],
      quorum: async () => ({ hasQuorum: this.hasQuorum }),
      nowMs: () => this.#nowMs,
    }
  }

  /** The notifications that arrive in this time, one line each. */
  async during(minutes: number): Promise<string[]> {
    for (let round = 0; round < 4 * minutes; round++) {
      this.#nowMs += 15_000
      await Promise.all([...this.nodes.values()].map((node) => node.round().then(() => node.sent())))
      for (const name of this.#woken) {
        this.#woken.delete(name)
        await this.notifier(name).round()
        await this.notifier(name).sent()
      }
    }
    return this.#arrived.splice(0)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.webhook.stop(true)
    rmSync(this.#directory, { recursive: true, force: true })
  }
}
