/** Volume backups on real agents, with the databases of this machine's Debian packages, and real SFTP and S3 servers. */

import { Database } from 'bun:sqlite'
import { afterEach, expect, test } from 'bun:test'
import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Outcome } from '../../agent/feature/data/backup/volume/model/rpc.ts'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { claimed, folderClaim, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { OutsideHost } from './outside-host.ts'
import { serveS3 } from './s3-server.ts'
import { serveSftp } from './sftp-server.ts'

const equipment = { images: ['busybox'], flags: ['--dht', 'none'] }
let lab: Lab | undefined
let outside: OutsideHost | undefined

afterEach(async () => {
  await outside?.close()
  await lab?.close()
}, 300_000)

/** Each script writes on an empty volume, and checks the database on a restored one. */
const sqlite = `
if [ -e /data/db ]; then
  echo checked $(sqlite3 /data/db 'pragma integrity_check; select sum(balance), sum(abs(balance)) > 0 from accounts'); exec sleep 3600
fi
sqlite3 /data/db 'pragma journal_mode=wal; create table accounts(id integer primary key, balance, filler);
  insert into accounts select value, 0, randomblob(1000) from generate_series(1, 30000)'
echo writing
while usleep 10000; do
  n=$((n + 7))
  echo "begin; update accounts set balance = balance - 1 where id = 1 + $n % 500;
    update accounts set balance = balance + 1 where id = 30000 - $n % 500; commit;"
done | sqlite3 -bail /data/db`

const postgres = `
export PATH=$(echo /usr/lib/postgresql/*/bin):$PATH PGDATA=/data/pg PGHOST=/tmp PGDATABASE=postgres
serve() { pg_ctl start -s -t 300 -l /tmp/log -o '-k /tmp'; }
if [ -e $PGDATA ]; then
  serve && pg_amcheck --install-missing --heapallindexed -t 'pgbench*' &&
    echo checked $(psql -Atc 'select sum(delta) = (select sum(abalance) from pgbench_accounts) from pgbench_history')
  cat /tmp/log; exec sleep 3600
fi
initdb --no-sync --data-checksums >/dev/null && serve && pgbench -iq && echo writing && pgbench -c 2 -R 50 -T 3600`

function workload(name: string, script: string, node: string): object[] {
  const ofHost = readdirSync('/').filter((folder) => ['usr', 'lib', 'lib64'].includes(folder))
  const { spec } = scriptPod(name, script, {
    mounts: [{ name, mountPath: '/data' }, ...ofHost.map((name) => ({ name, mountPath: `/${name}`, readOnly: true }))],
    volumes: [claimed(name), ...ofHost.map((name) => ({ name, hostPath: { path: `/${name}` } }))],
    securityContext: { runAsUser: 65534 },
    nodeSelector: { [`with-${node}`]: 'yes' },
  })
  const metadata = { name, annotations: { 'skein.local/backup-freeze': '1m' } }
  return [folderClaim(name), { apiVersion: 'v1', kind: 'Pod', metadata, spec }]
}

const create = (server: Server, ...objects: object[]) =>
  server.kubectl(['create', '--validate=false', '-f', '-'], { stdin: manifest(...objects) })

async function untilLogged(server: Server, pod: string, text: string): Promise<void> {
  let logs = ''
  await until(
    `${pod} prints ${text}`,
    async () => {
      await Bun.sleep(2000)
      logs = await server.kubectl(['logs', pod]).catch(String)
      return logs.includes(text)
    },
    200_000,
  ).catch(async (error) => {
    throw new Error(`${error.message}\n${logs}\n${await server.logTail()}`)
  })
}

async function volume(server: Server, ...args: string[]): Promise<Outcome[]> {
  const { exitCode, stdout, stderr } = await server.skein([
    'volume',
    ...args,
    '--data-dir',
    server.dataDirectory,
    '--output',
    'json',
  ])
  console.log(args.join(' '), stdout, stderr)
  expect(exitCode).toBe(0)
  return JSON.parse(stdout).volumes
}

async function up(server: Server, flags: string[]): Promise<void> {
  await server.start(flags)
  await server.ready()
  await server.writeKubeconfig()
  await server.kubectl(['label', 'node', server.name, `with-${server.name}=yes`])
}

test('databases under load survive the loss of all servers', async () => {
  lab = await Lab.forTest('voldb')
  outside = await OutsideHost.open(lab, ['sqlite3', 'postgresql'])
  const destination = outside.path('usb')
  const recoveryKey = ['--recovery-key-file', outside.path('recovery-key')]
  mkdirSync(destination)
  const [s1, s2] = [await lab.publicServer('s1', 1, equipment), await lab.publicServer('s2', 2, equipment)]
  await up(s1, [...recoveryKey, '--snapshots', destination])
  await create(s1, ...workload('postgres', postgres, 's1'), ...workload('sqlite', sqlite, 's2'))
  await up(s2, ['--join', await s1.token()])
  for (const pod of ['sqlite', 'postgres']) await untilLogged(s1, pod, 'writing')

  const first = (await volume(s1, 'backup')).find(({ claim }) => claim === 'default/sqlite')
  const [second] = await volume(s1, 'backup', 'default/sqlite')
  expect(second!.backup!.uploadedBytes!).toBeGreaterThan(20_000)
  expect(second!.backup!.uploadedBytes!).toBeLessThan(first!.backup!.uploadedBytes! * 0.6)
  expect(await s1.kubectl(['get', 'pods', '-o', 'jsonpath={..restartCount}'])).toBe('0 0')
  await s1.ask('backup', 'take')
  await Promise.all([s1.powerOff(), s2.powerOff()])

  const s3 = await lab.publicServer('s3', 3, equipment)
  await s3.ask('backup', 'restore', destination, '--name', 's3', ...recoveryKey)
  await up(s3, ['--snapshots', destination])
  for (const lost of ['s1', 's2']) await s3.ask('node', 'remove', lost, '--drain', '--force')
  await until('the loss is reported', async () => JSON.stringify(await s3.status()).includes('volume-node-lost'))
  expect(await volume(s3, 'restore', '--lost')).toHaveLength(2)
  await s3.kubectl(['delete', 'pods', '--all', '--force'])
  await create(s3, workload('postgres', postgres, 's3')[1]!, workload('sqlite', sqlite, 's3')[1]!)
  await untilLogged(s3, 'sqlite', 'checked ok 0|1')
  await untilLogged(s3, 'postgres', 'checked t')

  const { password, folder } = JSON.parse(
    await s3.ask('volume', 'backup-password', destination, ...recoveryKey, '--output', 'json'),
  )
  const ofClaim = join(destination, folder, 'default/sqlite')
  const [name = ''] = readdirSync(ofClaim)
  const restic = [join(s3.dataDirectory, 'worker/backup/program/bin/restic'), '--no-cache', '-r', join(ofClaim, name)]
  const env = { RESTIC_PASSWORD: password }
  await output([...restic, 'check', '--read-data'], { env })
  await output([...restic, 'restore', 'latest', '--target', outside.path('plain')], { env })
  using database = new Database(outside.path(`plain/${name}/db`))
  expect(database.query('pragma integrity_check').values()).toEqual([['ok']])
}, 1200_000)

test('SFTP and S3 store, prune and restore a volume', async () => {
  lab = await Lab.forTest('volre')
  outside = await OutsideHost.open(lab, ['openssh-client', 'libwrap0'])
  const servers = await Promise.all([serveSftp(outside), serveS3(outside)])
  const credentials = outside.write('credentials', servers.map(({ credentials }) => credentials).join('\n'))
  const s1 = await lab.publicServer('s1', 1, equipment)
  await up(s1, ['--snapshots', ...servers.map(({ url }) => url), '--snapshots-credentials', credentials])
  await create(
    s1,
    ...workload('files', 'head -c 9000000 /dev/urandom >/data/file; echo written; exec sleep 3600', 's1'),
  )
  await untilLogged(s1, 'files', 'written')
  await s1.ask('backup', 'schedule', '--keep', '1', '--volume-rate', '5M')
  for (let round = 0; round < 2; round++) await volume(s1, 'backup')
  const { backups } = JSON.parse(await s1.ask('volume', 'backups', 'default/files', '--output', 'json'))
  expect(backups).toHaveLength(2)
  for (const { id } of backups)
    await volume(s1, 'restore', 'default/files', '--id', id, '--to', `copy-${id.slice(0, 8)}`)
  const paths = (await s1.kubectl(['get', 'pv', '-o', 'jsonpath={..local.path}'])).split(' ')
  const hashes = await Promise.all(paths.map(async (path) => Bun.hash(await Bun.file(join(path, 'file')).bytes())))
  expect(hashes).toEqual(Array(3).fill(hashes[0]))
  await until(
    'the new PVCs are bound',
    async () => (await s1.kubectl(['get', 'pvc', '-o', 'jsonpath={..phase}'])) === 'Bound Bound Bound',
  )
  console.log(await s1.ask('volume', 'backups'))
  expect(await Bun.file(join(s1.directory, 'agent.log')).text()).not.toContain('hush')
}, 1200_000)
