/** Workloads that run this machine's PostgreSQL and SQLite (Debian's `postgresql` and `sqlite3`) on a PVC. */
import { readdirSync } from 'node:fs'
import { claimed, scriptPod } from '../lab/script-pod.ts'

/** Shell lines for a database in `folder`, with its socket and log in `run`. `serve` creates the database if there is none. */
export const postgresShell = (folder = '/data', run = '/tmp'): string => `
export PATH=$(echo /usr/lib/postgresql/*/bin):$PATH PGDATA=${folder}/pg PGHOST=${run} PGDATABASE=postgres LC_ALL=C
serve() {
  [ -e $PGDATA ] || initdb --data-checksums $INITDB >/dev/null || return
  rm -f $PGDATA/postmaster.pid ${run}/.s.PGSQL*
  pg_ctl start -s -t 300 -l ${run}/log -o "-k ${run} -c listen_addresses= $*" || { cat ${run}/log; false; }
}
`

/**
 * Commits numbered rows to both databases. It prints `found POSTGRES SQLITE` with the highest numbers once both have passed their
 * checks, and then `committed N` for each row that both have acknowledged.
 */
export const countingScript = `${postgresShell()}
set -e
serve
trap 'pg_ctl stop -s -m fast; exit' TERM
table='create table if not exists rows(n integer)' last='select coalesce(max(n), 0) from rows'
psql -qc "$table" 2>/dev/null
sqlite3 /data/db "pragma journal_mode=wal; $table" >/dev/null
pg_amcheck --install-missing -t rows
[ "$(sqlite3 /data/db 'pragma integrity_check')" = ok ]
n=$(psql -Atc "$last")
echo found $n $(sqlite3 /data/db "$last")
while usleep 200000; do
  n=$((n + 1))
  psql -qc "insert into rows values ($n)"
  sqlite3 /data/db "insert into rows values ($n)"
  echo committed $n
done`

/** A StatefulSet of one pod, `NAME-0`, with the PVC `NAME` at /data and this machine's programs. */
export function databaseSet(name: string, script: string): object {
  const ofHost = readdirSync('/').filter((folder) => ['usr', 'lib', 'lib64'].includes(folder))
  const { spec } = scriptPod(name, script, {
    mounts: [{ name, mountPath: '/data' }, ...ofHost.map((name) => ({ name, mountPath: `/${name}`, readOnly: true }))],
    volumes: [claimed(name), ...ofHost.map((name) => ({ name, hostPath: { path: `/${name}` } }))],
    securityContext: { runAsUser: 65534 },
  })
  const labels = { app: name }
  const template = { metadata: { labels }, spec }
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template },
  }
}
