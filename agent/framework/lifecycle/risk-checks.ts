import { within } from '../../../mesh/clock/deadline.ts'
import type { RiskCheck, RiskFindings } from '../warning.ts'

/** A check waits 5 s for other nodes. */
const patienceMs = 10_000

export class RiskChecks {
  readonly #checks = new Map<string, RiskCheck>()
  /** Callers share a running check, so that calls to a check that hangs do not pile up. */
  readonly #running = new Map<string, Promise<RiskFindings>>()

  add(feature: string, check: RiskCheck | undefined): void {
    if (check) this.#checks.set(feature, check)
  }

  /** Never rejects. */
  async run(inactive: readonly { name: string }[]): Promise<Required<RiskFindings>> {
    const results = await Promise.all([...this.#checks].map(([feature, check]) => this.#runOne(feature, check)))
    const unknown = results.flatMap((result) => result.unknown ?? [])
    const names = inactive.map(({ name }) => name).join(', ')
    if (names) unknown.push(`features that are not running on this node were not checked for risks: ${names}`)
    return { risks: results.flatMap(({ risks }) => risks), unknown }
  }

  #runOne(feature: string, check: RiskCheck): Promise<RiskFindings> {
    const run = async (): Promise<RiskFindings> => check()
    const result = this.#running.getOrInsertComputed(feature, () => run().finally(() => this.#running.delete(feature)))
    return within(patienceMs, result, () => new Error('it does not respond')).catch(({ message }: Error) => ({
      risks: [],
      unknown: [`the feature ${feature} was not checked for risks: ${message}`],
    }))
  }
}
