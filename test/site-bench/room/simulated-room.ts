/** The same site in the failover simulator, which runs the real guards, site logs and controllers in virtual time. */
import { Election, heartbeatMs } from '../../../agent/feature/network/load-balancer/election/election.ts'
import type { Shop } from '../../../agent/feature/sites/autonomy/test/chain/shop.ts'
import { simulate } from '../../../agent/feature/sites/autonomy/test/chain/simulation.ts'
import { type Costs, type RoomResult, rates } from './report.ts'

const idleSeconds = 30

export async function measureSimulatedRoom(size: number): Promise<RoomResult> {
  let result: RoomResult | undefined
  const run = async (shop: Shop): Promise<void> => {
    const { servers, client } = shop
    await shop.deploy()
    const costsNow = (): Costs[] => {
      const { user, system } = process.cpuUsage()
      return servers.map(({ sent }) => ({
        seconds: performance.now() / 1000,
        // One process runs all servers, and the models of their surroundings.
        'mean CPU %': (user + system) / 10_000 / size,
        'guard packets': sent.guardDatagrams,
        'site log messages': sent.siteLogMessages,
      }))
    }
    const before = costsNow()
    await shop.wait(idleSeconds)
    const after = costsNow()
    const costs = new Map(servers.map(({ name }, index) => [name, rates(before[index]!, after[index]!)]))
    const { primary } = shop
    const { leader, voters } = primary.siteLogs!.own!.status
    client.reset()
    primary.cutPower()
    await shop.until(120, () => client.observed.moves > 0)
    if (!client.isServed) throw new Error('the database did not fail over')
    const roles = { leader: [leader!], voter: voters }
    result = { costs, roles, primary: primary.name, failoverSeconds: client.observed.outageSeconds }
  }
  const shapes = {
    mode: ['copied'],
    kind: ['StatefulSet'],
    thirdVote: ['third server'],
    hasClockErrors: [false],
  } as const
  const { failure } = await simulate(1, { shapes: { ...shapes, size: [size] }, run })
  if (failure) throw new Error(failure)
  return result!
}

/** The frames with bids that all servers together broadcast in an idle second. */
export function bidFramesPerSecond(size: number, addressCount: number): number {
  const wishes = Array.from({ length: addressCount }, (_, at) => ({
    address: `10.0.0.${at}`,
    weight: 0,
    canServe: true,
  }))
  const nodes = Array.from({ length: size }, (_, index) => ({ node: `n${index}`, hardware: `${index}` }))
  const elections = nodes.map((self) => new Election(self))
  for (const election of elections) election.wish(wishes, 0)
  let frames = 0
  for (let nowMs = 0; nowMs < 5000; nowMs += heartbeatMs)
    for (const [index, election] of elections.entries()) {
      const { bids } = election.step(nowMs)
      if (bids.length === 0) continue
      for (const other of elections) other.hear(nodes[index]!, bids, nowMs)
      if (nowMs >= 4000) frames++
    }
  return frames
}
