/** This machine's programs as files for a virtual machine. Both must run Debian 12. */
import { chmodSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { output } from '../lab/command.ts'

/** The virtual machine has its own C library, whose parts must match. */
const ofLibc = /\/lib(c|m|resolv)\.so/

export async function withLibraries(programs: string[]): Promise<Record<string, string>> {
  const libraries = [...(await output(['ldd', ...programs])).matchAll(/=> (?:\/usr)?(\/\S+)/g)].map(
    ([, path]) => `/usr${path}`,
  )
  return Object.fromEntries(
    [...programs, ...libraries.filter((path) => !ofLibc.test(path))].map((path) => [path, path]),
  )
}

/** PostgreSQL and SQLite, and /opt/postgres.tar with an empty database `pg`, whose creation would take minutes there. */
export async function databaseFiles(scratch: string): Promise<Record<string, string>> {
  const home = `/usr/lib/postgresql/${readdirSync('/usr/lib/postgresql')[0]}`
  const programs = ['postgres', 'pg_ctl', 'psql', 'pgbench', 'pg_amcheck'].map((name) => `${home}/bin/${name}`)
  const asNobody = ['setpriv', '--reuid', '65534', '--regid', '65534', '--clear-groups']
  const options = ['--data-checksums', '--no-sync', '--no-locale', '--wal-segsize=1', '--username=postgres']
  chmodSync(scratch, 0o1777)
  await output([...asNobody, `${home}/bin/initdb`, ...options, join(scratch, 'pg')])
  await output(['tar', '-cf', join(scratch, 'postgres.tar'), '-C', scratch, 'pg'])
  return {
    ...(await withLibraries([...programs, `${home}/lib/amcheck.so`, `${home}/lib/plpgsql.so`, '/usr/bin/sqlite3'])),
    '/usr/share/postgresql': '/usr/share/postgresql',
    '/opt/postgres.tar': join(scratch, 'postgres.tar'),
  }
}
