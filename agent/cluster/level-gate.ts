import type { Consensus } from '../../mesh/consensus/consensus.ts'
import type { Lagging } from '../../mesh/consensus/voter-controller.ts'
import { knownFeatureLevel, previousFeatureLevel } from '../../mesh/log/codec/feature-level.ts'
import { UnknownPurposeError } from '../../mesh/tunnel/refusal.ts'
import type { Tunnels } from '../../mesh/tunnel/tunnels.ts'
import { AdminRefusal } from '../framework/admin-rpc.ts'
import { PeerCall } from '../framework/peer-rpc.ts'

/** A member that prevents a level: it announces a lower level, or the leader has not heard from it. */
export interface Obstacle {
  node: string
  isOlder: boolean
}

interface LevelRequest {
  level: number
  isDryRun: boolean
}

const requireLevelCall = new PeerCall<LevelRequest, Lagging[]>('require-level', 30_000)
/** The same for a level above the previous release's. A leader of 0.6.0 would raise a level that it cannot read, so it must not get this call. */
const confirmLevelCall = new PeerCall<LevelRequest, Lagging[]>('confirm-level', 30_000)

interface LevelGateOptions {
  consensus: Pick<Consensus, 'requireLevel' | 'featureLevel'> & { status: Pick<Consensus['status'], 'role' | 'leader'> }
  tunnels: Tunnels
  nameOf(key: string): string
  /** Resolves when this node has applied everything that is committed. Rejects without quorum. */
  barrier(): Promise<unknown>
}

/** Reads and raises the cluster's feature level. Works on any node. */
export class LevelGate {
  readonly #options: LevelGateOptions

  constructor(options: LevelGateOptions) {
    this.#options = options
    for (const call of [requireLevelCall, confirmLevelCall])
      call.serve(options.tunnels, (request) => options.consensus.requireLevel(request.level, request))
  }

  /** Whether the upgrade to this release is confirmed. Until then, nothing may be stored that the previous release would misread. */
  get isConfirmed(): boolean {
    return this.#options.consensus.featureLevel >= knownFeatureLevel
  }

  /** Asks the leader for the level, and returns the members that prevent it. Rejects without a leader. */
  async raise(level: number): Promise<Obstacle[]> {
    const obstacles = await this.#ask({ level, isDryRun: false })
    if (obstacles.length === 0) await this.#options.barrier()
    return obstacles
  }

  /** The members that would prevent `raise`. Changes nothing. */
  obstacles(level: number): Promise<Obstacle[]> {
    return this.#ask({ level, isDryRun: true })
  }

  async #ask(request: LevelRequest): Promise<Obstacle[]> {
    if (this.#options.consensus.featureLevel >= request.level) return []
    return (await this.#askLeader(request)).map(({ id, isOlder }) => ({ node: this.#options.nameOf(id), isOlder }))
  }

  async #askLeader(request: LevelRequest): Promise<Lagging[]> {
    const { consensus, tunnels } = this.#options
    const { role, leader } = consensus.status
    if (role === 'leader') return consensus.requireLevel(request.level, request)
    if (leader === null) throw new AdminRefusal('the cluster has no leader: check "skein status", then try again')
    if (request.level <= previousFeatureLevel) return requireLevelCall.ask(tunnels, leader, request)
    return confirmLevelCall.ask(tunnels, leader, request).catch((error: unknown) => {
      if (error instanceof UnknownPurposeError) return [{ id: leader, isOlder: true }]
      throw error
    })
  }
}

/** What to do about the obstacles. `ofOlder` gives the remedy for the nodes that announce a lower level. */
export function remedyFor(obstacles: readonly Obstacle[], ofOlder: (nodes: string) => string): string {
  const named = (isOlder: boolean): string =>
    obstacles
      .flatMap((obstacle) => (obstacle.isOlder === isOlder ? obstacle.node : []))
      .toSorted()
      .join(', ')
  const [older, silent] = [named(true), named(false)]
  if (older) return ofOlder(older)
  return `the leader does not know the release of ${silent}: start it, or try again when it has been offline for ten minutes`
}
