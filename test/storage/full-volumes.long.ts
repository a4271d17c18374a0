/** Real programs fill a default PVC and a plain ext4 partition of the same size, and must behave the same on both. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from 'bun:test'
import { chmodSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { claim, claimed, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { SmallDisk } from '../lab/small-disk.ts'
import { until } from '../lab/until.ts'
import { prometheusProgram } from '../monitoring/prometheus.ts'
import { create, logged, volumesOf } from './copied-volumes.ts'
import { postgresShell } from './databases.ts'

setDefaultTimeout(900_000)

/**
 * Each script defines two functions for the current directory. `fill` writes until that fails. `recover` runs after a spare file has
 * been deleted: it checks what was committed, deletes the data, and writes again.
 */
const programs: Record<string, { error: string; script: string }> = {
  PostgreSQL: {
    error: 'No space left on device',
    script: `${postgresShell('$PWD')}
add() { psql -qc 'insert into t select repeat(md5(random()::text), 30) from generate_series(1, 4000)'; }
fill() { serve; psql -qc 'create table t(s text)'; n=0; while add; do n=$((n + 1)); done; cat /tmp/log; pg_ctl stop -m immediate; }
recover() {
  serve; [ $(psql -Atc 'select count(*) from t') -ge $((n * 4000)) ]
  psql -qc 'truncate t' -c checkpoint; add; pg_ctl stop -m fast
}`,
  },
  SQLite: {
    error: 'database or disk is full',
    script: `
add() { sqlite3 db 'insert into t select randomblob(1000) from generate_series(1, 4000)'; }
fill() { sqlite3 db 'create table t(b)'; n=0; while add; do n=$((n + 1)); done; }
recover() {
  [ $(sqlite3 db 'pragma integrity_check') = ok ]; [ $(sqlite3 db 'select count(*) from t') = $((n * 4000)) ]
  sqlite3 db 'pragma secure_delete = off; delete from t; vacuum'; add
}`,
  },
  RocksDB: {
    error: 'No space left on device',
    script: `
bench() { db_bench --db=db --value_size=4000 --compression_ratio=1 "$@"; }
fill() { bench --benchmarks=fillseq --num=1000000; }
recover() {
  ldb --db=db checkconsistency; [ $(ldb --db=db scan --hex --max_keys=100 | wc -l) = 100 ]
  bench --benchmarks=fillseq,fillsync,readrandom --num=5000
}`,
  },
  MariaDB: {
    error: "The table 't' is full",
    script: `
sql() { mariadb --no-defaults -S /tmp/socket -Ne "$1"; }
serve() {
  mariadbd --no-defaults --datadir=$PWD --socket=/tmp/socket --skip-networking --skip-grant-tables &
  until sql 'do 1' 2>/dev/null; do kill -0 $! || return; sleep 0.5; done
}
add() { sql 'use d; insert into t select random_bytes(1000) from seq_1_to_4000'; }
fill() {
  serve; sql 'create database d; create table d.t(b blob)'; kill $!; wait
  serve; n=0; while add; do n=$((n + 1)); done; kill -9 $!; wait
}
recover() { serve; [ $(sql 'select count(*) from d.t') = $((n * 4000)) ]; sql 'truncate d.t'; add; kill $!; wait; }`,
  },
  Prometheus: {
    error: 'no space left on device',
    script: String.raw`
mkdir -p /tmp/cgi-bin
cat >/tmp/cgi-bin/metrics <<'END'
#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'; head -c 9000000 /dev/urandom | base64 -w 8000 | sed 's/.*/noise{id="&"} 1/'
END
chmod +x /tmp/cgi-bin/metrics; httpd -h /tmp -p 127.0.0.1:8080 2>/dev/null
echo 'scrape_configs: [{job_name: noise, scrape_interval: 1s, metrics_path: /cgi-bin/metrics, static_configs: [{targets: ["127.0.0.1:8080"]}]}]' >/tmp/config
serve() { /prometheus --config.file=/tmp/config --storage.tsdb.path=db >/tmp/log 2>&1 & }
query() { until busybox wget -qO- http://127.0.0.1:9090/api/v1/query?query=up 2>/dev/null | grep -q '"1"]'; do kill -0 $!; sleep 1; done; }
fill() { serve; until grep -m 1 'no space' /tmp/log; do kill -0 $! || break; sleep 1; done; kill $!; wait; }
# To repair its log, Prometheus would need room for a whole segment.
recover() { rm -r db/wal; serve; query; kill $!; wait; }`,
  },
}

/** A ballast file leaves a large volume as much room as a small one has, which spares the test 20 GB of writes for each program. */
const scenario = (directory: string, { error, script }: (typeof programs)[string]): string => `
mkdir ${directory}/work; cd ${directory}/work
${script}
surplus=$(($(stat -f -c '%a * %S' .) / 1048576 - 256))
[ $surplus -le 0 ] || fallocate -l $((surplus))M ../ballast
fallocate -l 48M ../spare
fill >/tmp/output 2>&1
grep -qF "${error}" /tmp/output && echo "${error}" || tail /tmp/output
grep -o ' ${directory} ext4 r[ow]' /proc/mounts | cut -d ' ' -f 3-
rm ../spare
(set -ex; recover) >/tmp/output 2>&1
if [ $? = 0 ]; then echo recovered; else tail -n 20 /tmp/output /tmp/log; fi
sync -f .`

let lab: Lab
let servers: [Server, Server]

beforeAll(async () => {
  lab = await Lab.forTest('full')
  const equipment = { images: ['busybox'], flags: ['--dht', 'none'] }
  servers = [await lab.publicServer('s1', 1, equipment), await lab.publicServer('s2', 2, equipment)]
  await servers[0].up()
  await servers[1].up(['--join', await servers[0].token()])
})

afterAll(() => lab?.close())

describe.each([256, 20_480])('on %d MiB', (sizeMb) => {
  const name = `size-${sizeMb}`
  const exec = (script: string) => servers[0].kubectl(['exec', name, '--', 'sh', '-c', script], { timeoutMs: 400_000 })
  let partition: SmallDisk
  let volume: string

  const allocatedMb = (): Promise<number[]> =>
    Promise.all(
      servers.map(async ({ dataDirectory }) => {
        const images = join(dataDirectory, 'worker/storage/.images')
        const own = readdirSync(images).find((one) => one.startsWith(volume))!
        return Number.parseInt(await output(['du', '-sxm', join(images, own)]), 10)
      }),
    )

  beforeAll(async () => {
    const plain = join(servers[0].directory, name)
    partition = await SmallDisk.mount(plain, sizeMb)
    chmodSync(plain, 0o777)
    const ofHost = ['usr', 'lib', 'lib64'].filter((folder) => readdirSync('/').includes(folder))
    const paths = {
      ...Object.fromEntries(ofHost.map((one) => [one, `/${one}`])),
      prometheus: prometheusProgram(),
      plain,
    }
    const pod = scriptPod(name, 'echo up; exec sleep 7200', {
      mounts: [
        { name, mountPath: '/data' },
        ...Object.keys(paths).map((name) => ({ name, mountPath: `/${name}`, readOnly: name !== 'plain' })),
      ],
      volumes: [claimed(name), ...Object.entries(paths).map(([name, path]) => ({ name, hostPath: { path } }))],
      securityContext: { runAsUser: 65534 },
      terminationGracePeriodSeconds: 0,
    })
    await create(servers[0], claim(name, { resources: { requests: { storage: `${sizeMb}Mi` } } }), pod)
    await logged(servers[0], name, /up\n/)
    const own = async () => (await volumesOf(servers[0])).find(({ spec }) => spec.claim.name === name)!
    await until('the mirror is current', async () => (await own()).status.mirror?.state === 'current')
    volume = (await own()).metadata!.name!
  })

  afterAll(async () => {
    await servers[0].kubectl(['delete', 'pod', name])
    await partition.unmount()
  })

  test.each(Object.entries(programs))('%s fails and recovers as on a partition', async (title, program) => {
    const expected = `${program.error}\next4 rw\nrecovered\n`
    await exec('rm -rf /plain/work /plain/ballast /data/work /data/ballast')
    expect(await exec(scenario('/plain', program))).toBe(expected)
    expect(await exec(scenario('/data', program))).toBe(expected)
    await exec('rm -rf /data/work /data/ballast; sync -f /data')
    // What remains is the filesystem's journal and metadata.
    const limitMb = sizeMb === 256 ? 32 : 160
    await until('the space has returned', async () => Math.max(...(await allocatedMb())) <= limitMb)
    console.log(`${title} on ${sizeMb} MiB leaves ${(await allocatedMb()).join(' and ')} MiB on the servers`)
  })
})
