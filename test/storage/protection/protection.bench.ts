/**
 * `scripts/bench protection [SCENE [ROUNDS]]`: what the clients of a protected PostgreSQL see when its server stops. Default: all scenes.
 *
 *   power-cut          ten power cuts, on namespaces
 *   power-cut-offline  five power cuts in a cut-off site with a witness, on namespaces
 *   power-cut-hosts    three power cuts, on real hosts
 *   reboot             three planned reboots, on real hosts
 *
 * Times count from the last acknowledgement. A client may need 2 s to reconnect. Without KVM, real hosts are much slower than servers.
 */
import assert from 'node:assert/strict'
import { loadavg } from 'node:os'
import { quantile } from '../../../scripts/benchmark/quantile.ts'
import { type Outcome, outcomeText } from './outcome.ts'
import { ProtectedTill, type Setup, setups } from './protected-till.ts'

const scenes: Record<string, { setup: Setup; stop: 'cutPower' | 'reboot'; rounds: number; isOffline?: true }> = {
  'power-cut': { setup: setups.mirrored, stop: 'cutPower', rounds: 10 },
  'power-cut-offline': { setup: setups.mirrored, stop: 'cutPower', rounds: 5, isOffline: true },
  'power-cut-hosts': { setup: setups['mirrored-hosts'], stop: 'cutPower', rounds: 3 },
  reboot: { setup: setups['mirrored-hosts'], stop: 'reboot', rounds: 3 },
}

const [chosen, count] = process.argv.slice(2)
if ((chosen && !Object.hasOwn(scenes, chosen)) || (count && !/^[1-9]\d*$/.test(count)))
  throw new Error(`usage: scripts/bench protection [${Object.keys(scenes).join('|')} [ROUNDS]]`)

const interruption = new AbortController()
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, () => interruption.abort())

async function measure(name: string): Promise<string> {
  const { setup, stop, rounds, isOffline } = scenes[name]!
  const till = await ProtectedTill.start('protection', setup, { signal: interruption.signal })
  const outcomes: Outcome[] = []
  const { shop } = till
  try {
    if (isOffline) await shop.useWitness()
    while (outcomes.length < Number(count ?? rounds)) {
      await till.repair()
      const { seconds } = await till.untilProtected(isOffline && 'witness')
      assert.deepEqual(await till.customers.takeLost(), [], 'the return of a server lost orders')
      if (isOffline) {
        await till.inject(shop.cutLine().then(() => () => shop.restoreLine()))
        for (const server of shop.servers) await shop.untilState(server, 'branch')
      }
      // The power may fail at any point between two heartbeats.
      await Bun.sleep(Math.random() * 10_000)
      const outcome = await till.failOver((primary) => till[stop](primary))
      const predicted = stop === 'reboot' ? '' : `; predicted ${seconds} s`
      console.log(`${name} ${outcomeText(outcome)}${predicted}; load average ${loadavg()[0]!.toFixed(1)}`)
      assert.equal(outcome.result, 'moves', 'an order is lost, or the database has not moved')
      outcomes.push(outcome)
    }
  } finally {
    await till.close()
  }
  const median = (figure: 'startSeconds' | 'outageSeconds'): string => {
    const values = outcomes.map((outcome) => outcome[figure]!)
    return `${quantile(values, 0.5).toFixed(1)} s (at most ${Math.max(...values).toFixed(1)})`
  }
  return `${name} start ${median('startSeconds')}, commit ${median('outageSeconds')}`
}

const figures: string[] = []
for (const name of chosen ? [chosen] : Object.keys(scenes)) figures.push(await measure(name))
console.log(`protection: ${figures.join('; ')}`)
