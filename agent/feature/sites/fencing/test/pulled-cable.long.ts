/** Real guards, cgroups, ARP and site logs in real time. The logs' messages and the successor's write stay in this process. */
import { expect, test } from 'bun:test'
import { appendFileSync } from 'node:fs'
import { ToySite } from '../../../../../mesh/site-log/test/toy-site.ts'
import { until } from '../../../../../test/lab/until.ts'
import { Random } from '../../../../../test/random/random.ts'
import { fencedPrecondition, fencePrefix } from '../../../../control/object/fencing.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { hierarchies } from '../../../data/backup/volume/test/test-cgroup.ts'
import { Prober } from '../../failover/index.ts'
import { NeighbourWatch } from '../../failover/neighbour-watch.ts'
import { confirm } from '../protocol/confirmation.ts'
import { Fencer } from '../protocol/fencer.ts'
import { GuardedHost } from './guarded-host.ts'

const rounds = Number(process.env.ROUNDS ?? 20)
/** Chooses the waits and the scene of each round. `SEED=N ROUNDS=1` repeats one, apart from the machine's own timing. */
const firstSeed = Number(process.env.SEED ?? 0)
const pairs = 10
const key = 'pods/shop/db-0'

function repeat(step: () => Promise<unknown>) {
  const reconciler = new Reconciler({ reconcile: () => step().then(() => 1000), failed() {}, retry: 500 })
  reconciler.wake()
  return reconciler
}

/** In two of four rounds, the primary's agent is killed before the cable is pulled. */
async function pullCable(seed: number) {
  const random = new Random(seed)
  await using host = new GuardedHost(hierarchies[seed % hierarchies.length]!)
  await using cleanUp = new AsyncDisposableStack()
  const site = new ToySite(2)
  const [a, b] = [site.nodes[0]!, site.nodes[1]!]
  let isPlugged = true
  const { claim } = site.arbiter
  site.arbiter.claim = async (request) => (isPlugged || request.claimant === b.log?.id) && claim(request)
  site.reaches = () => isPlugged
  const plug = (isIn: boolean) => {
    isPlugged = isIn
    host.network.sh(`ip link set eth0 ${isIn ? 'up' : 'down'}`)
  }
  await site.found()
  const log = b.log!
  const version = await log.commit([{ key, version: 0, value: { uid: host.pod.uid, node: 'a' } }])
  const [prober, watch, fencer] = [host.partner.enter(() => new Prober()), new NeighbourWatch(), new Fencer('b')]
  const loops = [
    repeat(async () => a.log && confirm(host.server, { own: a.log, client: a.log })),
    repeat(async () => {
      watch.round(
        prober.collect().map((result) => ({ ...result, hasWitness: true })),
        performance.now(),
        Infinity,
      )
      host.partner.enter(() => prober.ask(new Map([['a', '192.168.7.2']]), []))
    }),
    repeat(async () => {
      // The partner runs no guard here, so it has never granted.
      const grants = { silenceOf: () => ({ fromMs: 0, toMs: performance.now() }) }
      const changes = fencer.changes(log, (name) => watch.silenceOf(name), performance.now(), grants)
      if (changes.length > 0) await log.commit(changes)
    }),
  ]
  cleanUp.defer(async () => {
    await Promise.all([...loops, a.log, log].map((part) => part?.stop()))
    prober.close()
  })
  await until('the pod is guarded', () => host.server.order?.hosts !== undefined && host.server.isRunnable(host.pod))
  if (seed % 4 >= 2) site.powerOff(a)
  await Bun.sleep(random.below(8000))
  plug(false)
  const fenced = () => fencedPrecondition(log.records.list(fencePrefix), 'a')
  await until('the primary is fenced', () => fenced() !== undefined)
  await log.commit([fenced()!, { key, version, value: { uid: 'second', node: 'b' } }])
  appendFileSync(host.journal, 'b')
  // Unbinding the namespace removes the successor's record.
  if (random.chance(0.3)) await log.commit([{ ...log.records.get(key)!, value: null }])
  plug(true)
  await Bun.sleep(random.below(3000))
  await site.start(a)
  await until('the replaced pod is killed', () => host.writer.signalCode === 'SIGKILL')
  expect(host.writes).toMatch(/^a+b$/)
}

test(
  `the primary's cable is pulled ${rounds} times: its last acknowledged write precedes its successor's first`,
  async () => {
    let next = 0
    const runPair = async () => {
      while (next < rounds) {
        const seed = firstSeed + next++
        await pullCable(seed).catch((cause) => {
          throw new Error(`seed ${seed}: ${cause.message}`, { cause })
        })
      }
    }
    const results = await Promise.allSettled(Array.from({ length: pairs }, runPair))
    expect(results.filter(({ status }) => status === 'rejected')).toEqual([])
  },
  300_000 + rounds * 20_000,
)
