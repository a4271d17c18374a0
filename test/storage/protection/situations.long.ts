// Rotation: mirrored mirrored-hosts
/**
 * Plays the manual's table of failures on real agents, in namespaces. With SKEIN_GROUP=mirrored-hosts, it plays the rows that need a
 * watchdog, a boot or a shutdown on real hosts. SKEIN_ROWS selects rows, such as `power-cut,switch-off`.
 */
import { afterAll, expect, setDefaultTimeout, test } from 'bun:test'
import { loadavg } from 'node:os'
import { type Result, resultsOf } from '../../../agent/feature/sites/autonomy/test/chain/scene.ts'
import type { Situation } from '../../../agent/feature/sites/autonomy/test/chain/scenes/situation.ts'
import { situations } from '../../../agent/feature/sites/autonomy/test/chain/scenes/situations.ts'
import { hasTwoWriters, outcomeText, type Sale } from './outcome.ts'
import { ProtectedTill, type Setup, setups } from './protected-till.ts'
import { type RealScene, scenes } from './scenes.ts'

setDefaultTimeout(3_600_000)

type Row = keyof typeof situations
const group = process.env.SKEIN_GROUP ?? 'mirrored'
const groups: Record<string, Setup> = { mirrored: setups.mirrored, 'mirrored-hosts': setups['mirrored-hosts'] }
const setup = groups[group]!
if (!setup) throw new Error(`SKEIN_GROUP must be one of ${Object.keys(groups).join(', ')}`)

/** Twice the time in which a failover begins. */
const failoverMs = 50_000
/** Longer than the wait for a rebooting primary. */
const recoveryMs = 420_000

/** Undefined after a row whose repair has failed, so that the next row gets a new cluster. */
let shared: ProtectedTill | undefined
let clusters = 0
afterAll(() => shared?.close())

function isPlayed(row: Row): boolean {
  const scene = scenes[row]
  if (typeof scene !== 'object' || !resultsOf(situations[row])[setup.mode]) return false
  return (scene.hosts === 'real') === setup.hasRealHosts
}

/** Disposing of the result makes the cluster the arbiter again. */
async function useArbiter({ shop }: ProtectedTill, { arbiter }: RealScene): Promise<AsyncDisposable> {
  const { office, cluster } = shop
  await using undo = new AsyncDisposableStack()
  if (arbiter === 'router') {
    await shop.useRouter()
    const patch = ['patch', 'site', 'shop', '--type=merge', '-p', '{"spec":{"tieBreaker":null}}']
    undo.defer(async () => void (await office.kubectl(patch)))
  } else if (arbiter === 'witness') {
    const { uplink, number } = cluster.sites[1]!
    const command = [office.executable, 'witness', 'start', '--directory', `${office.directory}/witness`]
    undo.use(Bun.spawn(uplink.command(command), { stdout: 'ignore', stderr: 'ignore' }))
    const set = ['witness', 'set', `192.168.${number}.1`, '--site', 'shop']
    await shop.until('the witness is set', () => office.ask(...set).then(() => true))
    undo.defer(() => office.ask('witness', 'remove', '--site', 'shop').then(() => shop.untilPaired('cluster')))
  }
  return undo.move()
}

/** Gives a failover the time to happen, also where none is expected. */
async function watch({ customers }: ProtectedTill, before: Sale, expected: Result): Promise<void> {
  const waitFor = async (limitMs: number, holds: () => boolean): Promise<void> => {
    for (const endMs = Date.now() + limitMs; Date.now() < endMs && !holds();) await Bun.sleep(50)
  }
  const moves = ['moves', 'fails over', 'two writers'].includes(expected)
  await waitFor(moves ? recoveryMs : failoverMs, () => customers.isServed && customers.last.node !== before.node)
  await waitFor(expected === 'waits' ? failoverMs / 2 : recoveryMs, () => customers.isServed)
  // A former primary that still runs gets further orders.
  await Bun.sleep(3000)
}

async function play(till: ProtectedTill, row: Row, expected: Result) {
  const [{ customers }, scene] = [till, scenes[row] as RealScene]
  await using _arbiter = await useArbiter(till, scene)
  const prediction = await till.untilProtected(scene.arbiter)
  const [before, earlier] = [customers.last, customers.sales.length]
  console.log(`${new Date().toISOString()} ${row}: the primary is ${before.node}`)
  await scene.act(till, till.cast)
  await watch(till, before, expected)
  const outcome = await customers.outcomeSince(before)
  console.log(`${new Date().toISOString()} ${row} ${outcomeText(outcome)}; load average ${loadavg()[0]!.toFixed(1)}`)
  await till.repair()
  await till.untilProtected(scene.arbiter)
  const repair = { lost: await customers.takeLost(), hadTwoWriters: hasTwoWriters(customers.sales.slice(earlier)) }
  return { prediction, outcome, repair }
}

test('each row of the table has a scene, or a reason why it has none', () => {
  expect(Object.keys(scenes).sort()).toEqual(Object.keys(situations).sort())
})

const rows = (Object.keys(situations) as Row[]).filter(isPlayed)

for (const row of (process.env.SKEIN_ROWS?.split(',') ?? rows) as Row[]) {
  if (!rows.includes(row)) throw new Error(`the group ${group} has no row ${row}; use ${rows.join(', ')}`)
  const situation: Situation = situations[row]
  const expected = resultsOf(situation)[setup.mode]!

  test(`${row}: ${expected}`, async () => {
    const till = shared ?? (await ProtectedTill.start(`rows${++clusters}`, setup))
    shared = till
    const { prediction, outcome, repair } = await play(till, row, expected).catch(async (error: unknown) => {
      shared = undefined
      console.error(await till.shop.describe())
      await till.close()
      throw error
    })
    // Without a loss, the clients cannot tell a failover from a move.
    expect(outcome.result === 'moves' && expected === 'fails over' ? expected : outcome.result).toBe(expected)
    if (expected === 'two writers') return
    expect(repair).toEqual({ lost: [], hadTwoWriters: false })
    expect(outcome.lostOrders).toBe(0)
    expect(prediction.outcome).toBe('recovers')
  })
}
