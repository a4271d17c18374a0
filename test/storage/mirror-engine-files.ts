/** This machine's programs as files for a virtual machine. Both must run Debian 12. */
import { chmodSync, readdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { fetchPackages } from '../../scripts/payload/pack.ts'
import { drbdPin } from '../../scripts/payload/packages.ts'
import { output } from '../lab/command.ts'
import { debianLibraries } from '../lab/debian-libraries.ts'

/** The virtual machine has its own C library, whose parts must match. */
const ofLibc = /\/(lib(c|m|resolv)\.so|ld-linux)/

async function withLibraries(programs: string[]): Promise<Record<string, string>> {
  const libraries = (await debianLibraries(programs)).filter((path) => !ofLibc.test(path))
  const paths = [...programs, ...libraries.map((path) => path.replace(/^\/lib/, '/usr/lib'))]
  return Object.fromEntries(paths.map((path) => [path, path]))
}

/** PostgreSQL and SQLite, and /opt/postgres.tar with an empty database `pg`. */
async function databaseFiles(scratch: string): Promise<Record<string, string>> {
  const home = `/usr/lib/postgresql/${readdirSync('/usr/lib/postgresql')[0]}`
  const programs = ['postgres', 'pg_ctl', 'psql'].map((name) => `${home}/bin/${name}`)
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

/** What agent/feature/data/volumes/mirror/test/main.ts needs in its virtual machine. */
export async function engineFiles(scratch: string): Promise<Record<string, string>> {
  const main = resolve(import.meta.dir, '../../agent/feature/data/volumes/mirror/test/main.ts')
  await output([process.execPath, 'build', '--target=bun', '--outdir', scratch, main])
  // `startThread` looks for it two folders above the bundle.
  const worker = '/agent/feature/data/volumes/image/btrfs.worker.ts'
  const workerBundle = join(scratch, 'worker.js')
  await output([
    process.execPath,
    'build',
    '--target=bun',
    '--outfile',
    workerBundle,
    join(import.meta.dir, '../..', worker),
  ])
  const { file } = fetchPackages('linux-x64').find(({ name }) => name === drbdPin.name)!
  await output(['dpkg-deb', '--extract', file, join(scratch, 'drbd')])
  const tools = Object.entries(drbdPin.files).map(([path, from]) => [
    `/opt/drbd-utils/${path}`,
    join(scratch, 'drbd', from),
  ])
  return {
    ...Object.fromEntries(tools),
    ...(await databaseFiles(scratch)),
    ...(await withLibraries(['btrfs', 'mkfs.btrfs', 'btrfstune'].map((name) => Bun.which(name)!))),
    [worker]: workerBundle,
    '/opt/bun': process.execPath,
    '/opt/main.js': join(scratch, 'main.js'),
  }
}
