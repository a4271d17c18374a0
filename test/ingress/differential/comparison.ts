/** Compares Skein's proxy with a reference proxy. The reference listens in the lab's second namespace. */
import { nodeAddress, otherAddress } from '../../../agent/feature/network/ingress/test/proxy-lab.ts'
import type { Difference } from './difference.ts'
import { type Observation, observe, type Probe } from './exchange.ts'

const ofConnection = /^(request|response) (connection|keep-alive|content-length|transfer-encoding|date)$/
const ofErrorPage = /^response (content-type|cache-control)$/

export class Comparison {
  requests = 0
  /** The requests without any difference. */
  equal = 0
  /** How many requests each documented difference explained. */
  readonly explained = new Map<Difference, number>()

  /** @param normalize removes random values */
  constructor(
    readonly differences: readonly Difference[],
    readonly normalize: (seen: Observation) => Observation,
  ) {}

  /** Returns a line for each field that differs in an undocumented way. */
  async send(probe: Probe): Promise<string[]> {
    const skein = this.normalize(await observe(nodeAddress, probe))
    const reference = this.normalize(await observe(otherAddress, probe))
    const fields = Object.keys({ ...skein, ...reference }).filter(
      (field) =>
        skein[field] !== reference[field] && !ofConnection.test(field) && (skein.pod || !ofErrorPage.test(field)),
    )
    this.requests++
    if (fields.length === 0) this.equal++
    // After another status, the other fields say nothing more.
    const judged = Map.groupBy(fields.includes('status') ? ['status'] : fields, (field) =>
      this.differences.find(({ explains }) => explains({ probe, field, skein, reference })),
    )
    for (const known of judged.keys()) if (known) this.explained.set(known, (this.explained.get(known) ?? 0) + 1)
    const request = `${probe.method ?? 'GET'} ${probe.tls ? 'https' : 'http'}://${probe.host}${probe.path} ${JSON.stringify(probe.headers ?? {})}`
    return (judged.get(undefined) ?? []).map(
      (field) => `${request}: ${field} is ${skein[field]} instead of ${reference[field]}`,
    )
  }
}
