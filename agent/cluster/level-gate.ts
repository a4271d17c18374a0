import type { Consensus } from '../../mesh/consensus/consensus.ts'
import type { Lagging } from '../../mesh/consensus/voter-controller.ts'
import { knownFeatureLevel } from '../../mesh/log/codec/feature-level.ts'
import { UnknownPurposeError } from '../../mesh/tunnel/refusal.ts'
import type { Tunnels } from '../../mesh/tunnel/tunnels.ts'
import { AdminRefusal } from '../framework/admin-rpc.ts'
import type { LevelCheck } from '../framework/feature.ts'
import { PeerCall } from '../framework/peer-rpc.ts'
import type { LevelUse } from '../framework/state/declaration.ts'

/** A member that prevents a level: it announces a lower level, or the leader has not heard from it. */
export interface Obstacle {
  node: string
  isOlder: boolean
}

interface LevelRequest {
  level: number
  isDryRun: boolean
}

const retryMs = 60_000
const requireLevelCall = new PeerCall<LevelRequest, Lagging[]>('require-level', 30_000)

interface LevelGateOptions {
  consensus: Pick<Consensus, 'requireLevel' | 'featureLevel'> & { status: Pick<Consensus['status'], 'role' | 'leader'> }
  tunnels: Tunnels
  nameOf(key: string): string
  /** Resolves when this node has applied everything that is committed. Rejects without quorum. */
  barrier(): Promise<unknown>
}

/** Raises the feature level when a feature is first used. Works on any node. */
export class LevelGate implements LevelCheck {
  /** Set by the feature that takes snapshots. Resolves to the snapshot's name. */
  takeSnapshot: (() => Promise<string>) | undefined
  /** Set by a feature whose existing objects would move to a newer format, although nobody has asked for that. */
  automaticUse: LevelUse | undefined
  /** Set by the upgrade feature: whether this executable came with a `skein upgrade` that is confirmed. */
  isUpgradeFinal = async (): Promise<boolean> => false
  readonly #options: LevelGateOptions
  readonly #attempts = new Map<LevelUse, Promise<unknown>>()

  constructor(options: LevelGateOptions) {
    this.#options = options
    requireLevelCall.serve(options.tunnels, (request) => options.consensus.requireLevel(request.level, request))
  }

  /** Whether the upgrade to this release is confirmed. Until then, nothing may be stored that the previous release would misread. */
  get isConfirmed(): boolean {
    return this.has(knownFeatureLevel)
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
    if (this.has(request.level)) return []
    return (await this.#askLeader(request)).map(({ id, isOlder }) => ({ node: this.#options.nameOf(id), isOlder }))
  }

  has(level: number): boolean {
    return this.#options.consensus.featureLevel >= level
  }

  /**
   * Resolves when the cluster has the level. Raising it ends the possibility of a downgrade, so a snapshot is taken first, and
   * its name is returned. Throws an `AdminRefusal` that names the nodes that are too old.
   */
  async require(use: LevelUse): Promise<{ snapshot?: string }> {
    if (!this.has(use.level)) await this.#options.barrier()
    if (this.has(use.level)) return {}
    await this.#check(use)
    return this.#raise(use)
  }

  /**
   * `require` for the leader's controllers, which call it until it succeeds. Returns what prevents the level, and what to do.
   * Waiting for old nodes causes no traffic. Callers share one snapshot, and a failed one is repeated once a minute.
   */
  async tryRaise(use: LevelUse): Promise<string | undefined> {
    if (this.has(use.level)) return undefined
    try {
      await this.#check(use)
      if (!this.#attempts.has(use)) {
        const forgetLater = () => setTimeout(() => this.#attempts.delete(use), retryMs).unref()
        this.#attempts.set(use, this.#raise(use).finally(forgetLater))
      }
      await this.#attempts.get(use)
      return undefined
    } catch (error) {
      if (error instanceof AdminRefusal) return error.message
      throw error
    }
  }

  async assertPossible(use: LevelUse): Promise<void> {
    if (this.has(use.level)) return
    await this.#request(use, true)
    if (use.level >= ((await this.#unconfirmedUse())?.level ?? Infinity))
      throw new AdminRefusal(`${use.what} prevents a downgrade: confirm the upgrade with "skein upgrade confirm"`)
  }

  /** Whether all nodes were upgraded by hand, and the level waits for `confirmUpgrade`. Rejects without a leader. */
  async awaitsConfirmation(): Promise<boolean> {
    const use = await this.#unconfirmedUse()
    return use !== undefined && (await this.#askLeader({ level: use.level, isDryRun: true })).length === 0
  }

  /** Ends an upgrade by hand. Returns false, and changes nothing, if no level waits for that. */
  async confirmUpgrade(): Promise<boolean> {
    const use = await this.#unconfirmedUse()
    if (use === undefined) return false
    await this.#request(use, true)
    this.#assertBackups(use)
    await this.#raise(use)
    return true
  }

  async #unconfirmedUse(): Promise<LevelUse | undefined> {
    const use = this.automaticUse
    return use && !this.has(use.level) && !(await this.isUpgradeFinal()) ? use : undefined
  }

  async #check(use: LevelUse): Promise<void> {
    await this.assertPossible(use)
    this.#assertBackups(use)
  }

  #assertBackups(use: LevelUse): void {
    if (this.takeSnapshot === undefined)
      throw new AdminRefusal(
        `${use.what} needs a backup first, but the backup feature is still starting or has failed: see skein status`,
      )
  }

  async #raise(use: LevelUse): Promise<{ snapshot?: string }> {
    const snapshot = await this.takeSnapshot!().catch(({ message }: Error) => {
      throw new AdminRefusal(`${use.what} prevents a downgrade, and the backup before it failed: ${message}`)
    })
    // Another caller was faster. This snapshot may already have the new level, and would be of no use for a downgrade.
    if (this.has(use.level)) return {}
    await this.#request(use, false)
    await this.#options.barrier()
    return { snapshot }
  }

  async #request({ level, what }: LevelUse, isDryRun: boolean): Promise<void> {
    const lagging = await this.#askLeader({ level, isDryRun })
    if (lagging.length > 0)
      throw new AdminRefusal(`${what} needs this release on every node: ${upgradeSteps(lagging, this.#options.nameOf)}`)
  }

  /** The nodes that are known to run a release without this level. Changes nothing. Rejects without a leader. */
  async olderNodes(level: number): Promise<string[]> {
    const lagging = this.has(level) ? [] : await this.#askLeader({ level, isDryRun: true })
    return lagging.filter(({ isOlder, isHeld }) => isOlder && !isHeld).map(({ id }) => this.#options.nameOf(id))
  }

  async #askLeader(request: LevelRequest): Promise<Lagging[]> {
    const { consensus, tunnels } = this.#options
    const { role, leader } = consensus.status
    if (role === 'leader') return consensus.requireLevel(request.level, request)
    if (leader === null) throw new AdminRefusal('the cluster has no leader: check "skein status", then try again')
    try {
      return await requireLevelCall.ask(tunnels, leader, request)
    } catch (error) {
      if (error instanceof UnknownPurposeError) return [{ id: leader, isOlder: true }]
      throw error
    }
  }
}

/** What to do about the nodes that keep the feature level from being raised. */
function upgradeSteps(lagging: readonly Lagging[], nameOf: (key: string) => string): string {
  if (lagging.some(({ isHeld }) => isHeld)) return 'finish the upgrade, and confirm it with "skein upgrade confirm"'
  const named = (isOlder: boolean) =>
    lagging
      .filter((node) => node.isOlder === isOlder)
      .map(({ id }) => nameOf(id))
      .toSorted()
      .join(', ')
  const [older, silent] = [named(true), named(false)]
  const steps = [
    older && `upgrade ${older}`,
    silent && `start ${silent} with this release, or remove it with "skein node remove"`,
  ]
  return steps.filter(Boolean).join('; ')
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
