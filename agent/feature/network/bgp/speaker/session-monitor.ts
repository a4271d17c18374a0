import type { MetricSample } from '../../../../../api/server/metrics.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { counter, gauge } from '../../../../framework/metrics.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { PlannedPeer } from '../model/plan.ts'
import type { Session } from '../shared/sessions.ts'
import type { Bird } from './bird.ts'
import { type ProtocolState, parseBfd, parseProtocols } from './bird-output.ts'
import { protocolName } from './configuration.ts'
import { SessionHistory } from './session-history.ts'
import { bfdDown, sessionDown, sessionFlapping } from './warnings.ts'

/** The state of this node's sessions, as reports, warnings and metrics. */
export class SessionMonitor {
  sessions: Session[] = []
  /** Both are keyed by BIRD's protocol name. */
  #histories = new Map<string, SessionHistory>()
  #protocols = new Map<string, ProtocolState>()

  constructor(private readonly log: Logger) {}

  /** Returns whether the line concerns a session. */
  logged(line: string): boolean {
    const history = this.#histories.get(/peer_[0-9a-f]{16}/.exec(line)?.[0] ?? '')
    history?.logged(line, performance.now())
    return history !== undefined
  }

  daemonExited(): void {
    for (const history of this.#histories.values()) history.lost(performance.now())
  }

  /** `obstacles` says, by peer name, why BIRD has no such session. */
  async refresh(
    bird: Pick<Bird, 'request'>,
    peers: readonly PlannedPeer[],
    obstacles: ReadonlyMap<string, string>,
  ): Promise<void> {
    const running = peers.filter(({ name }) => !obstacles.has(name))
    const bfdUp = parseBfd(running.some(({ bfd }) => bfd) ? await bird.request('show bfd sessions') : [])
    this.#protocols = parseProtocols(running.length > 0 ? await bird.request('show protocols all') : [])
    const [known, nowMs] = [this.#histories, performance.now()]
    this.#histories = new Map()
    this.sessions = peers.map((peer) => {
      const name = protocolName(peer.name)
      const history = known.get(name) ?? new SessionHistory(nowMs)
      this.#histories.set(name, history)
      const session = history.describe(peer, obstacles.get(peer.name) ?? this.#protocols.get(name), nowMs)
      const { state, problem } = session
      if (!known.has(name) && state === 'established') history.adopt(nowMs)
      if (this.sessions.find((one) => one.peer === peer.name)?.state !== state)
        this.log[problem ? 'warn' : 'info'](`the BGP session is ${state}`, { peer: peer.name, problem })
      return peer.bfd ? { ...session, bfd: bfdUp.has(peer.address) ? 'up' : 'down' } : session
    })
  }

  warnings(): Warning[] {
    return this.sessions.flatMap(({ peer, problem, isFlapping, state, bfd }) => {
      const lacksBfd =
        state === 'established' &&
        bfd === 'down' &&
        this.#histories.get(protocolName(peer))!.isSettled(performance.now())
      return [
        problem ? sessionDown(peer, problem) : [],
        isFlapping ? sessionFlapping(peer) : [],
        lacksBfd ? bfdDown(peer) : [],
      ].flat()
    })
  }

  metrics(): MetricSample[] {
    return this.sessions.flatMap(({ peer, state, bfd }) => {
      const { announced = 0, imported = 0 } = this.#protocols.get(protocolName(peer)) ?? {}
      const { flaps } = this.#histories.get(protocolName(peer))!
      return [
        gauge('skein_bgp_session_up', 'Whether the BGP session is established.', Number(state === 'established'), {
          peer,
        }),
        counter('skein_bgp_session_flaps_total', 'Times that the established BGP session was lost.', flaps, { peer }),
        gauge('skein_bgp_announced_prefixes', 'Prefixes that this node announces to the peer.', announced, { peer }),
        gauge('skein_bgp_imported_prefixes', 'Prefixes that this node has accepted from the peer.', imported, { peer }),
        ...(bfd
          ? [gauge('skein_bgp_bfd_up', 'Whether the BFD session with the peer is up.', Number(bfd === 'up'), { peer })]
          : []),
      ]
    })
  }
}
