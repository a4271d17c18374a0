// The commands of the history, from their words to their text, over a log and a view on the disk.
// scripts/bench history [OLDER]: with so many older operations before those that are made here; default 10 million.
import { loadavg } from 'node:os'
import { configmaps, deployments, namespaces } from '../../api/schema/generated/resources.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import { ViewDatabase } from '../../mesh/store/view/database.ts'
import { startHistoryCluster } from '../kubectl/history-cluster.ts'

const older = Number(process.argv[2] ?? 10_000_000)
let daysAgo = 29
const logClock = { monotonicMs: () => systemClock.monotonicMs(), nowMs: () => Date.now() - daysAgo * 86_400_000 }

/**
 * The older operations are rows of the view alone, which is all that is searched. A tenth is in the shop: of 200 objects that
 * changed all the time, and of pods that came and went.
 */
function addOlder(file: string): void {
  using database = new ViewDatabase(file).database
  const timeMs = logClock.nowMs() - 3600_000
  const insert = (count: number, table: string, values: string) =>
    database.run(
      `WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i+1 FROM n LIMIT ${count}) INSERT INTO ${table} SELECT ${values} FROM n`,
    )
  const changes = (prefix: string, count: number, ofEach: number, revision: string) =>
    insert(count, 'changes', `printf('registry/${prefix}%07d', i/${ofEach}), 1+${revision}, 1, ${timeMs}, 0, 1, 0`)
  const long = older * 0.0004
  changes('apps/replicasets/shop/web-', 200 * long, long, `(i%${long})*2500+i/${long}`)
  changes('core/pods/other/job-', older * 0.9, 4, 'i')
  changes('core/pods/shop/job-', older * 0.02, 4, 'i*50')
  insert(older, 'blocks', `i-${older}, i+1, ${timeMs}, 0, 100, 1`)
}

function prepareView(file: string): void {
  using database = new ViewDatabase(file).database
  database.run(`UPDATE position SET revision=${older}`)
}

const t = await startHistoryCluster({ isStill: true, logClock, prepareView })
// Not before: a store that opens reads its newest operations.
await t.store.past.first(0)
addOlder(t.viewFile)
const client = t.api.client('ann')
const names = (count: number) => Array.from({ length: count }, (_, at) => `app-${at}`)
const apps = client.resource(deployments, 'shop')
await client.resource(namespaces).create({ metadata: { name: 'shop' } })
for (const name of names(1000)) {
  const template = { metadata: { labels: { name } }, spec: { containers: [{ name, image: 'nginx:1' }] } }
  await apps.create({ metadata: { name }, spec: { selector: { matchLabels: { name } }, template } })
}
const maps = client.resource(configmaps, 'default')
await maps.create({ metadata: { name: 'busy' } })
for (const name of names(999)) await maps.patch('busy', { data: { name } }, { type: 'merge' })
const middle = t.store.revision - 500
daysAgo = 0
for (const name of names(1000)) await apps.patch(name, { spec: { replicas: 2 } }, { type: 'merge' })

const figures: string[] = []
async function measure(name: string, command: string, prepare = async (_turn: number) => {}): Promise<void> {
  const timesMs: number[] = []
  const usedMs: number[] = []
  let lines = 0
  for (let turn = 0; turn < 5; turn++) {
    await prepare(turn)
    const used = process.cpuUsage()
    const beginMs = performance.now()
    lines = (await t.told(...command.split(' '), '--log-level=error')).split('\n').length - 1
    timesMs.push(Math.round(performance.now() - beginMs))
    const { user, system } = process.cpuUsage(used)
    usedMs.push(Math.round((user + system) / 1000))
  }
  console.log(`skein ${command}: ${lines} lines in ${timesMs.join(', ')} ms; processor ${usedMs.join(', ')} ms`)
  figures.push(`${name} ${timesMs.sort((a, b) => a - b)[2]} ms`)
}

await measure('show', `show ${middle}`)
await measure('log of an object', 'log cm/busy --limit 1000')
await measure('why', 'why cm/busy')
await measure('log of a namespace', 'log -n shop')
await measure('diff', 'diff -28d -n shop')
await measure('undo', 'undo --last --yes', async (turn) => {
  const headers = { 'content-type': 'application/merge-patch+json', 'kubectl-session': `${turn}` }
  const patch = { method: 'PATCH', headers, body: '{"spec":{"replicas":3}}' }
  for (const name of names(100)) {
    const request = new Request(`https://api/apis/apps/v1/namespaces/shop/deployments/${name}`, patch)
    await t.server.handle(request, { name: 'admin', groups: ['system:masters'] })
  }
})
await t.stop()
console.log(`history: ${figures.join(', ')}, load ${loadavg()[0]!.toFixed(1)}`)
