import type { GuardHealth } from '../../../fencing/index.ts'
import { checkedLogOf } from '../../../sites/check/peer-rpc.ts'
import type { Failure, Prediction } from '../../../sites/check/prediction.ts'
import { checkSite } from '../../../sites/check/report.ts'
import { readFacts, type Sources, withResponses } from '../../../sites/read-facts.ts'
import { writeEveryMs } from './client.ts'
import type { Shop } from './shop.ts'

/** What `skein site check` prints at head office. */
const healthyGuard: GuardHealth = { isFailing: false, unreachable: [], resetsFor: undefined }

export async function predict(
  { world, office, holders, servers }: Shop,
  { failure, node }: Failure,
): Promise<Prediction> {
  const sources: Sources = {
    client: world.api.client('admin'),
    voters: () => [office.name],
    holders,
    siteLogOn: async (wanted) => checkedLogOf(servers.find(({ name }) => name === wanted)?.siteLogs?.own, healthyGuard),
    nowMs: () => world.clock.nowMs(),
  }
  const facts = await withResponses(sources, (await readFacts(sources, {})).facts, 'shop')
  const { predictions } = checkSite(
    { name: 'shop', home: false, nodes: servers.map(({ name }) => ({ name, ready: true })) },
    facts,
  )
  return predictions.find((one) => one.failure === failure && one.node === node)!
}

/** Call it right after the failure. It waits for the outcome. */
export async function expectPrediction(
  shop: Shop,
  { outcome, seconds = 0, lossSeconds = 0, reason }: Prediction,
): Promise<void> {
  const { client, world, servers } = shop
  /** The times are by the servers' clocks, and the client measures in whole writes. */
  const exceeds = (measured: number, predicted: number): boolean =>
    measured > predicted / Math.min(1, ...servers.map(({ clockRate }) => clockRate)) + (2 * writeEveryMs) / 1000
  // The prediction leaves out the leader's ten round trips to the site.
  const lineSeconds = shop.site.isLineUp ? (20 * shop.site.latencyMs) / 1000 : 0
  await shop.until(Math.max(60, 2 * seconds), () => client.observed.moves > 0)
  const { outageSeconds, lostSeconds } = client.observed
  world.note(`predicted that it ${outcome}`, `${seconds} s; the outage took ${outageSeconds} s`)
  if (outcome === 'unknown' || (outcome === 'stops') === client.isServed)
    world.fail('the predicted outcome', `${outcome} (${reason}), with an outage of ${outageSeconds} s`)
  if (outcome !== 'stops' && exceeds(outageSeconds - lineSeconds, seconds))
    world.fail('recovery within the prediction', `${outageSeconds} s instead of ${seconds} s`)
  if (exceeds(lostSeconds, lossSeconds))
    world.fail('loss within the prediction', `${lostSeconds} s instead of ${lossSeconds} s`)
}
