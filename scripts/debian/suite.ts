/** One release of Debian as the machine's own apt sees it, from a private list: the system's state is left alone. */

import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg'

export interface Mirrors {
  main: string
  /** Where `trixie-security` and its like lie. */
  security: string
}

export interface SuiteOptions {
  /** Debian's name of the release, e.g. `trixie`. */
  suite: string
  /** Debian's, e.g. `amd64`. */
  architecture: string
  /** Take a release whose index is past its date too: for sources that are only read, from mirrors that stand still. */
  allowExpired?: boolean
  /** Give up soon where no mirror answers. */
  hasty?: boolean
}

export function run(command: string[], cwd?: string, variables: Record<string, string> = {}): string {
  const result = Bun.spawnSync(command, {
    cwd,
    stdout: 'pipe',
    stderr: 'pipe',
    env: { ...process.env, ...variables, LC_ALL: 'C' },
  })
  if (result.exitCode !== 0) {
    throw new Error(`${command[0]} failed (exit ${result.exitCode}):\n${result.stderr.toString().trim()}`)
  }
  return result.stdout.toString()
}

/**
 * The Debian mirror: SKEIN_DEBIAN_MIRROR, or the one that this machine's apt uses. apt itself is asked which index
 * files it would fetch, so that every form of sources file is understood. Security updates are looked for beside the
 * mirror where nothing else names their place.
 */
export function findMirrors(named: string | undefined, aptUris: () => string): Mirrors {
  const beside = (main: string) => main.replace(/(\/debian)?\/$/, '/debian-security/')
  if (named) {
    const main = named.replace(/\/*$/, '/')
    return { main, security: beside(main) }
  }
  const sources = [...aptUris().matchAll(/'([^']+\/)dists\/[^']+\/InRelease'/g)]
  const uri = (wanted: RegExp) => sources.map(([, base]) => base!).find((base) => wanted.test(base))
  const main = uri(/\/debian\/$/)
  if (!main) {
    throw new Error(
      "this machine's apt sources name no Debian mirror: set SKEIN_DEBIAN_MIRROR to one (the URL whose dists/ holds " +
        'bookworm and trixie), or build without the container runtime by setting SKEIN_PAYLOAD=none',
    )
  }
  return { main, security: uri(/\/debian-security\/$/) ?? beside(main) }
}

/** The mirrors of this machine. Throws where it has no keys to check them by. */
export function machineMirrors(): Mirrors {
  if (!existsSync(keyring)) throw new Error(`${keyring} is missing: apt-get install debian-archive-keyring`)
  return findMirrors(process.env.SKEIN_DEBIAN_MIRROR, () => run(['apt-get', 'update', '--print-uris']))
}

function aptOptions(state: string, sourceList: string, { architecture, allowExpired, hasty }: SuiteOptions): string[] {
  for (const folder of ['lists/partial', 'cache/archives/partial']) mkdirSync(join(state, folder), { recursive: true })
  const options = {
    'Dir::Etc::sourcelist': sourceList,
    'Dir::Etc::sourceparts': '-',
    'Dir::State::lists': join(state, 'lists'),
    'Dir::State::status': '/dev/null',
    'Dir::Cache': join(state, 'cache'),
    // Container images turn this cache off, and apt then parses the indexes again for each command.
    'Dir::Cache::pkgcache': 'pkgcache.bin',
    'APT::Sandbox::User': 'root',
    'APT::Architectures::': architecture,
    ...(allowExpired ? { 'Acquire::Check-Valid-Until': 'false' } : {}),
    'Acquire::Languages': 'none',
    'Acquire::IndexTargets::deb::DEP-11::DefaultEnabled': 'false',
    ...(hasty ? { 'Acquire::http::Timeout': '10', 'Acquire::https::Timeout': '10' } : {}),
    'Acquire::Retries': hasty ? '0' : '3',
  }
  return Object.entries(options).flatMap(([name, value]) => ['-o', `${name}=${value}`])
}

/** Downloads a release's indexes into `state`, and returns apt's options for using them. */
function downloadIndexes(state: string, wanted: SuiteOptions, mirrors: Mirrors): string[] {
  const { suite } = wanted
  const sourceList = join(state, 'sources.list')
  const main = `deb [signed-by=${keyring}] ${mirrors.main} ${suite} main\n`
  const security = `deb [signed-by=${keyring}] ${mirrors.security} ${suite}-security main\n`
  const update = (list: string, options = aptOptions(state, sourceList, wanted)) => {
    writeFileSync(sourceList, list)
    run(['apt-get', ...options, '--error-on=any', 'update'])
    return options
  }
  if (suite === 'sid') return update(main)
  const isBackports = suite.endsWith('-backports')
  const list = isBackports ? main : main + security
  try {
    return update(list)
  } catch (error) {
    const { message } = error as Error
    if (/is expired/.test(message)) {
      // Fixes of last month are better than none.
      const source = isBackports ? `${suite} at ${mirrors.main}` : `${suite}-security at ${mirrors.security}`
      console.error(`${source} has expired: newer fixes may be missing`)
      return update(list, aptOptions(state, sourceList, { ...wanted, allowExpired: true }))
    }
    if (isBackports) throw error
    const options = update(main)
    console.error(`continuing without ${suite}-security, which cannot be used: ${message}`)
    return options
  }
}

let shared: { directory: string; options: Map<string, string[]> } | undefined

/** During `work`, each release's indexes are downloaded only once. */
export function withSharedIndexes<T>(work: () => T): T {
  if (shared) return work()
  const directory = mkdtempSync(join(tmpdir(), 'skein-apt-'))
  shared = { directory, options: new Map() }
  try {
    return work()
  } finally {
    shared = undefined
    rmSync(directory, { recursive: true, force: true })
  }
}

/**
 * Calls `use` with apt's options for a release: its packages and their security updates, verified by Debian's
 * signatures. If the mirror has no security updates, it prints a warning and continues.
 */
export function withSuite<T>(wanted: SuiteOptions, mirrors: Mirrors, use: (aptOptions: string[]) => T): T {
  return withSharedIndexes(() => {
    const { directory, options } = shared!
    const key = JSON.stringify([wanted, mirrors])
    if (!options.has(key)) options.set(key, downloadIndexes(mkdtempSync(join(directory, 'suite-')), wanted, mirrors))
    return use(options.get(key)!)
  })
}
