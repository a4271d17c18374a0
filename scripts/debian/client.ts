/** The program that talks to this machine's Debian mirror. `askMirror` starts it, with one request on standard input. */

import { join } from 'node:path'
import { readKeys } from 'openpgp'
import { cacheDirectory } from '../inputs/cache.ts'
import { aptIndexUris, aptProxy, defaultMirrors, mirrorCandidates, namedMirrors } from './apt-sources.ts'
import { downloader } from './download.ts'
import { Mirror } from './mirror.ts'
import type { DebianPackage, PackageName } from './package.ts'
import { downloadLocked, downloadNewest, newestVersion } from './resolve.ts'

async function respond(response: { result: unknown } | { error: string }): Promise<never> {
  await Bun.write(Bun.stdout, JSON.stringify(response))
  // After an error, other downloads may still be running.
  process.exit(0)
}

const fail = (error: Error): Promise<never> => respond({ error: error.message })
const download = downloader(aptProxy())
const candidates = async (): Promise<string[]> =>
  namedMirrors() ?? [...(await mirrorCandidates(aptIndexUris(), download)), ...defaultMirrors()]
const mirror = new Mirror({
  candidates: await candidates().catch(fail),
  keys: await readKeys({ armoredKeys: await Bun.file(join(import.meta.dir, 'archive-keys.asc')).text() }),
  download,
  indexCache: cacheDirectory('debian-indexes'),
  warn: console.error,
})

const requests = {
  address: (suite: string) => mirror.address(suite),
  async newest(wanted: readonly PackageName[]) {
    await Promise.all(wanted.map(({ suite }) => mirror.requireSecurityUpdates(suite)))
    return Promise.all(wanted.map((each) => newestVersion(mirror, each)))
  },
  downloadNewest: (wanted: readonly PackageName[], directory: string) =>
    Promise.all(wanted.map((each) => downloadNewest(mirror, each, directory))),
  downloadLocked: (locked: readonly DebianPackage[], options: { directory: string; isExact: boolean }) =>
    downloadLocked(mirror, locked, options),
}

export type MirrorRequests = typeof requests

const [name, ...args] = (await Bun.stdin.json()) as [keyof MirrorRequests, ...unknown[]]
await respond({ result: await (requests[name] as (...args: unknown[]) => Promise<unknown>)(...args).catch(fail) })
