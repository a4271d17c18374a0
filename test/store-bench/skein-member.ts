/** A voter, or the learner that is read from, in a process of its own, over links; told what to do on standard input. */

import { join } from 'node:path'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { Replication } from '../../mesh/node/index.ts'
import { restartWithRuntimeSettings } from '../../mesh/thread/runtime-settings.ts'
import { openTunnels } from '../../mesh/tunnel/open-tunnels.ts'
import { say, serveLines } from './lines.ts'
import { load, measured } from './load.ts'
import { identities, openBenchLinks, readerNumber, seed, voterCount } from './skein-links.ts'

restartWithRuntimeSettings()
// Without the one that started it there is nothing to do, wherever this is.
process.stdin.on('end', () => process.exit(0))
const [number, directory] = [Number(process.argv[2]), process.argv[3]!]
const links = await openBenchLinks(number)
const replication = new Replication({
  links,
  tunnels: openTunnels(links, silentLogger),
  files: { operationsLog: join(directory, 'log'), view: join(directory, 'view.sqlite') },
  identity: { seed, generation: 1, secret: new Uint8Array(32).fill(number), cluster: 'bench' },
  log: silentLogger,
  policies: { rules: { probationMs: 0 } },
})
const { consensus } = replication
await replication.leadership.follow(async ({ leader, term }) => {
  if (term > 0) say({ leader, term })
})
links.connect()
let memberCount = number === readerNumber ? readerNumber + 1 : voterCount
const memberListeners = new Set<() => void>()
const { store } = await replication.open(
  { createsLog: number === 0 },
  {
    members: () => identities.slice(0, memberCount).map(({ key }) => ({ id: key, joinedMs: 0 })),
    wantedVoters: () => voterCount,
    onChange(changed) {
      memberListeners.add(changed)
      return () => memberListeners.delete(changed)
    },
  },
)

/** Events a second that all these watches of everything are given together. */
async function watchAll(watches: number, seconds: number): Promise<number> {
  let events = 0
  const begun = Array.from({ length: watches }, () => store.watch('registry/', store.revision))
  for (const watch of begun) {
    void (async () => {
      for await (const batch of watch) events += batch.events.length
    })()
  }
  await Bun.sleep(seconds * 1000)
  for (const watch of begun) watch.close()
  return events / seconds
}

serveLines(async ({ what, clients, seconds, watches, count }) => {
  const limit = { seconds: seconds as number }
  switch (what) {
    case 'status':
      return { ...consensus.status.configuration, role: consensus.status.role, revision: store.revision }
    case 'members':
      memberCount = count as number
      for (const changed of memberListeners) changed()
      return {}
    case 'linearizable':
      return load(clients as number, limit, async () => {
        await store.barrier()
        await store.get('registry/bench/1')
      })
    case 'local':
      return load(clients as number, limit, async () => void (await store.get('registry/bench/1')))
    case 'watch':
      return measured(() => watchAll(watches as number, limit.seconds))
  }
  throw new Error(`${what}: unknown`)
})
say({ opened: true })
