/** Power cuts under PostgreSQL and SQLite, which commit numbered rows as fast as they can. */
import { strict as assert } from 'node:assert'
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { MirrorScene } from './scene.ts'
import { shell } from './scene-node.ts'

const run = '/tmp/databases'
const databases = ['postgres', 'sqlite']

/** Each database's output is the line `ROWS|HIGHEST` with what it found, and then each number that it has acknowledged. */
const script = `
export PATH=$(echo /usr/lib/postgresql/*/bin):$PATH PGHOST=${run} PGDATABASE=postgres PGUSER=postgres
found='create table if not exists rows(n integer primary key); select count(*), coalesce(max(n), 0) from rows;'
rows() {
  until IFS='|' read -r count n <${run}/$1; do sleep 0.3; done
  seq $((n + 1)) 1000000 | sed "s/.*/insert into rows values (&); select &;/"
}
{
  until [ -s ${run}/postgres ]; do sleep 1; done
  # With its default rollback journal, SQLite does not flush the deletion of the journal, which is the commit.
  [ "$(sqlite3 -newline , /srv/pod/db 'pragma journal_mode=wal; pragma integrity_check')" = wal,ok, ]
  { echo "pragma synchronous=full; $found"; rows sqlite; } | sqlite3 -bail /srv/pod/db >>${run}/sqlite
} &
rm -f /srv/pod/pg/postmaster.pid
pg_ctl start -s -t 300 -D /srv/pod/pg -o "-k ${run} -c listen_addresses= -c shared_buffers=4MB -c autovacuum=off -c recovery_init_sync_method=syncfs"
check="create extension if not exists amcheck; do 'begin perform bt_index_check(''rows_pkey'', true); end';"
{ echo "$found $check"; rows postgres; } | psql -qAt -v ON_ERROR_STOP=1 >>${run}/postgres`

const linesOf = (name: string): string[] => readFileSync(`${run}/${name}`, 'utf8').split('\n').slice(0, -1)
const acknowledged = (): number[] => databases.map((name) => Number(linesOf(name).at(-1)))

async function untilCommits(scene: MirrorScene): Promise<void> {
  const before = databases.map((name) => linesOf(name).length)
  await scene
    .until('both databases commit', () => databases.every((name, at) => linesOf(name).length > before[at]! + 2))
    .catch(() => assert.fail(linesOf('log').join('\n')))
}

/** Starts both databases on the primary, and checks that they have every row up to `expected`. */
async function recover(scene: MirrorScene, expected: number[]): Promise<void> {
  await scene.untilServed()
  rmSync(run, { recursive: true, force: true })
  for (const path of [run, '/srv/pod']) mkdirSync(path, { recursive: true })
  for (const name of databases) writeFileSync(`${run}/${name}`, '')
  for (const name of ['', ...databases]) chmodSync(`${run}/${name}`, 0o777)
  const { cgroup, dataPath } = scene.primary
  const enter = `echo $$ >${cgroup}/cgroup.procs; mount --bind ${dataPath} /srv/pod; cd /
exec setpriv --reuid 65534 --regid 65534 --clear-groups sh -ec "$0" >${run}/log 2>&1`
  Bun.spawn(['unshare', '--mount', '--ipc', '--propagation', 'slave', 'sh', '-ec', enter, script])
  await untilCommits(scene)
  for (const [at, name] of databases.entries()) {
    const [rows, highest = 0] = linesOf(name)[0]!.split('|').map(Number)
    assert.equal(rows, highest, `${name} has gaps`)
    assert(highest >= expected[at]!, `${name} acknowledged ${expected[at]} rows and has ${highest}`)
  }
}

/** In turn. After a cut of the peer alone, the next failover shows whether it has caught up. */
const victims = ['primary', 'both, peer first', 'peer', 'both, peer first', 'both, primary first'] as const
/** A cut of the peer during its resync is rare here, because a full resync follows. */
const victimOf = (cut: number) => (cut % 25 === 8 ? 'resync' : victims[cut % victims.length]!)

export async function powerCuts(scene: MirrorScene, count: number): Promise<void> {
  await shell(`tar -xf /opt/postgres.tar -C ${scene.primary.dataPath}; sync -f ${scene.primary.dataPath}`)
  await recover(scene, [0, 0])
  for (let cut = 0; cut < count; cut++) {
    const victim = victimOf(cut)
    const { primary, peer } = scene
    if (victim !== 'resync') await scene.untilCurrent()
    else
      await scene.until(
        'the peer has connected',
        () => peer.mirror?.resyncPercent !== undefined || peer.mirror?.state === 'in-sync',
      )
    if (victim !== 'resync') await Bun.sleep(Math.random() * 300)
    const what = `${victim} (${peer.mirror?.state})`
    if (victim === 'peer' || victim === 'resync') {
      await peer.powerOff()
      await untilCommits(scene)
      await peer.powerOn()
    } else {
      scene.hasQuorum = false
      await Promise.all([primary.powerOff(), victim !== 'primary' && peer.powerOff()])
      scene.hasQuorum = true
      if (victim !== 'primary') await (victim === 'both, peer first' ? peer : primary).powerOn()
      if (victim !== 'both, primary first') await scene.failOver()
      await scene.untilServed()
      await Promise.all([recover(scene, acknowledged()), scene.peer.powerOn()])
    }
    console.log(
      `cut ${cut + 1} at ${Math.round(performance.now() / 1000)} s: ${what}; rows ${acknowledged().join(', ')}`,
    )
  }
  await scene.untilCurrent()
  await scene.primary.powerOff()
  await scene.failOver()
  await recover(scene, acknowledged())
  await scene.primary.killPod()
  await shell(`btrfs scrub start -B ${scene.primary.dataPath}`)
  // The purge that follows needs both nodes.
  await scene.peer.powerOn()
  await scene.untilCurrent()
}
