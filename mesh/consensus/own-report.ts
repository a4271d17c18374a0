import type { Clock } from '../clock/clock.ts'
import type { Links, PeerKey } from '../link/links.ts'
import { knownFeatureLevel } from '../log/codec/feature-level.ts'
import type { Report } from './report.ts'
import { reportedLinks } from './reports.ts'
import { voterRules } from './voter-selection.ts'

interface OwnReportOptions {
  links: Links
  clock: Clock
  tickMs: number
  knownFeatureLevel?: number
  heldLevel?(): number | undefined
  writeP99Ms(): number | undefined
  /** Whether this node keeps its link to the peer open. Links that open on demand do not cause a report. */
  isStanding(peer: PeerKey): boolean
}

/** After its last sign of life, a node counts as alive for this long. */
const aliveTicks = 150

/** What this node says about itself. */
export class OwnReport {
  /** When what runs above the mesh was last known to work (`clock.monotonicMs()`). */
  aliveMs: number | undefined
  readonly #options: OwnReportOptions

  constructor(options: OwnReportOptions) {
    this.#options = options
  }

  describe(): Report {
    const { links, clock, tickMs } = this.#options
    const writeP99Ms = this.#options.writeP99Ms()
    return {
      isAlive: this.aliveMs !== undefined && clock.monotonicMs() - this.aliveMs < aliveTicks * tickMs,
      featureLevel: Math.min(
        this.#options.knownFeatureLevel ?? knownFeatureLevel,
        this.#options.heldLevel?.() ?? Infinity,
      ),
      writeP99Ms: writeP99Ms && Math.round(writeP99Ms),
      links: reportedLinks(links.status(), links.self),
    }
  }

  /** The facts that liveness, the feature level and the choice of voters depend on. */
  essence({ isAlive, featureLevel, writeP99Ms = 0, links }: Report): string {
    const standing = links.filter(({ peer }) => this.#options.isStanding(peer))
    const isSlow = writeP99Ms >= voterRules.slowWriteMs
    return JSON.stringify([isAlive, featureLevel, isSlow, standing.map(({ peer, isDirect }) => [peer, isDirect])])
  }
}
