import { afterAll, describe, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { packageFile, replaceFile } from '../inputs/cache.ts'
import { run } from '../inputs/run.ts'
import { aptProxy, defaultMirrors, mirrorCandidates } from './apt-sources.ts'
import { downloader } from './download.ts'
import { Mirror } from './mirror.ts'
import type { DebianPackage } from './package.ts'
import { downloadLocked } from './resolve.ts'
import { SignedMirror, signingKey } from './test/signed-mirror.ts'

const scratch = mkdtempSync(join(tmpdir(), 'skein-mirror-'))
afterAll(() => rmSync(scratch, { recursive: true }))
const [debian, vendor] = await Promise.all([signingKey(), signingKey()])

function open(candidates: string[], warnings: string[] = [], indexCache = mkdtempSync(join(scratch, 'indexes-'))) {
  const warn = (text: string) => warnings.push(text)
  return new Mirror({ candidates, keys: [debian.toPublic()], download: downloader(), indexCache, warn })
}

/** What the real apt makes of these files in sources.list.d. */
function candidatesOf(files: Record<string, string>) {
  const folder = mkdtempSync(join(scratch, 'apt-'))
  for (const name of ['parts', 'lists/partial']) mkdirSync(join(folder, name), { recursive: true })
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, 'parts', name), text)
  const settings = ['Etc::sourcelist=/dev/null', `Etc::sourceparts=${folder}/parts`, `State::lists=${folder}/lists`]
  const options = [...settings, `Cache=${folder}`].flatMap((setting) => ['-o', `Dir::${setting}`])
  return mirrorCandidates(run(['apt-get', ...options, 'update', '--print-uris']), downloader())
}

describe('finding the mirror', () => {
  const deb822 = (uri: string) => `Types: deb\nURIs: ${uri}\nSuites: bookworm\nComponents: main\n`

  test("a vendor's repository is not taken, whatever its address, components and position", async () => {
    await using server = new SignedMirror()
    await server.publish('copy', 'trixie', debian, [])
    for (const root of ['a/debian', 'z/debian']) await server.publish(root, 'trixie', vendor, [])
    const candidates = await candidatesOf({
      'a.list': `deb [arch=amd64] ${server.url('a/debian')} trixie stable main\n`,
      'debian.sources': deb822(server.url('copy')),
      'z.list': `deb ${server.url('z/debian')} trixie main\n`,
    })
    expect(candidates).toHaveLength(3)
    expect(await open(candidates).address('trixie')).toBe(server.url('copy/'))
  })

  test("the mirror lists of Debian's cloud images are followed", async () => {
    await using server = new SignedMirror()
    await server.publish('debian', 'trixie', debian, [])
    const list = join(scratch, 'debian.list')
    writeFileSync(list, `# comment\n${server.url('gone/debian')}\tpriority:1\n${server.url('debian')}\n`)
    server.files.set('list.txt', server.url('debian'))
    for (const uri of [`mirror+file://${list}`, `mirror+file:${list}`, `mirror+${server.url('list.txt')}`]) {
      const candidates = await candidatesOf({ 'debian.sources': deb822(uri) })
      expect(await open(candidates).address('trixie')).toBe(server.url('debian/'))
    }
  })

  test("Ubuntu falls back to the address in apt's template for Debian, and Debian does not", async () => {
    await using server = new SignedMirror()
    await server.publish('debian', 'trixie', debian, [])
    const root = join(scratch, 'ubuntu')
    replaceFile(join(root, 'etc/os-release'), 'ID=ubuntu\nID_LIKE=debian\n')
    expect(defaultMirrors(root)).toEqual([])
    const template = `Suite: stable\nBaseURI: ${server.url('debian/')}\nMatchURI: other\n`
    replaceFile(join(root, 'usr/share/python-apt/templates/Debian.info'), template)
    expect(await open([server.url('ubuntu'), ...defaultMirrors(root)]).address('trixie')).toBe(server.url('debian/'))
    replaceFile(join(root, 'etc/os-release'), 'ID=debian\n')
    expect(defaultMirrors(root)).toEqual([])
  })

  test('an index or a package that a partial mirror lacks comes from the next mirror', async () => {
    await using server = new SignedMirror()
    await server.publish('partial', 'trixie', debian, ['bird 3.1'])
    await server.publish('vendor', 'trixie', vendor, [])
    const packages = await server.publish('full', 'trixie', debian, ['bird 3.1'])
    for (const path of server.files.keys()) if (/^partial\/.*\.(xz|deb)$/.test(path)) server.files.delete(path)
    const mirror = open(['partial', 'vendor', 'full'].map((name) => server.url(name)))
    expect(await mirror.versions(packages[0]!)).toEqual(packages)
    expect(String(await mirror.read(packages[0]!))).toBe('bird 3.1')
    expect(server.requests.filter(({ url }) => url.includes('/vendor/'))).toHaveLength(1)
  })

  test('the error has the reason for each candidate and the setting, but no password', async () => {
    await using server = new SignedMirror()
    await server.publish('vendor', 'trixie', vendor, [])
    await server.publish('debian', 'bookworm', debian, [])
    server.files.set('debian/dists/trixie/InRelease', server.files.get('debian/dists/bookworm/InRelease')!)
    const withLogin = server.url('vendor').replace('//', '//me:hush%21@')
    const error = await open([withLogin, server.url('ubuntu'), server.url('debian')])
      .address('trixie')
      .catch(({ message }) => message)
    expect(error).toMatch(/not signed by Debian.*has no suite trixie.*belongs to bookworm.*SKEIN_DEBIAN_MIRROR/)
    expect(error).not.toContain('hush')
    expect(server.requests[0]!.authorization).toBe(`Basic ${btoa('me:hush!')}`)
    await expect(open([]).address('trixie')).rejects.toThrow('no apt sources')
  })

  test('a release file that was changed after signing is refused', async () => {
    await using server = new SignedMirror()
    await server.publish('debian', 'trixie', debian, [])
    const path = 'debian/dists/trixie/InRelease'
    server.files.set(path, String(server.files.get(path)).replace(/[0-9a-f]{64}/, '0'.repeat(64)))
    await expect(open([server.url('debian')]).address('trixie')).rejects.toThrow('not signed by Debian')
  })

  test("apt's proxy is used, except for the hosts that bypass it", () => {
    const proxy = aptProxy(
      'Acquire::http::Proxy "http://cache.test:3142";\nAcquire::http::Proxy::near.test "DIRECT";\n',
    )
    expect(proxy(new URL('https://far.test/debian'))).toBe('http://cache.test:3142')
    expect(proxy(new URL('http://near.test/debian'))).toBeUndefined()
  })
})

describe('locked packages', () => {
  async function download(
    server: SignedMirror,
    locked: DebianPackage[],
    { isExact = false, warnings = [] as string[], directory = '' } = {},
  ) {
    directory ||= mkdtempSync(join(scratch, 'packages-'))
    const taken = await downloadLocked(open([server.url('debian')], warnings), locked, { directory, isExact })
    return taken.map((each) => readFileSync(packageFile(directory, each), 'utf8'))
  }

  test('the locked version is kept while the mirror has it, and no index is downloaded', async () => {
    await using server = new SignedMirror()
    const [locked] = await server.publish('debian', 'trixie', debian, ['nft 1.0-1', 'nft 1.1-1'])
    expect(await download(server, [locked!])).toEqual(['nft 1.0-1'])
    expect(server.requests.filter(({ url }) => url.includes('Packages'))).toEqual([])
  })

  test('a version that has left is replaced by the newest one, but not in an exact build', async () => {
    await using server = new SignedMirror()
    const locked = await server.publish('debian', 'trixie', debian, ['libssl 3.5.7-1', 'nft 1.0-1'])
    await server.publish('debian', 'trixie', debian, ['libssl 3.5.9-1', 'nft 1.0-1', 'nft 1.1-1'])
    await server.publish('debian-security', 'trixie-security', debian, ['libssl 3.5.10-1'])
    expect(await download(server, locked)).toEqual(['libssl 3.5.10-1', 'nft 1.0-1'])
    await expect(download(server, locked, { isExact: true })).rejects.toThrow('does not have libssl 3.5.7-1. Run')
  })

  test('a security update that moved to the main repository is still exact', async () => {
    await using server = new SignedMirror()
    const locked = await server.publish('debian-security', 'trixie-security', debian, ['libssl 3.5.7-1'])
    await server.publish('debian-security', 'trixie-security', debian, ['libssl 3.5.8-1'])
    await server.publish('debian', 'trixie', debian, ['libssl 3.5.7-1'])
    expect(await download(server, locked, { isExact: true })).toEqual(['libssl 3.5.7-1'])
  })

  test('packages of one source move together, also to a later release of Go', async () => {
    await using server = new SignedMirror()
    const go = (release: string) =>
      ['go', 'src'].map((part) => `golang-${release}-${part} ${release}.1-1 golang-${release}`)
    const locked = await server.publish('debian', 'trixie-backports', debian, go('1.26'))
    const directory = mkdtempSync(join(scratch, 'packages-'))
    await download(server, locked.slice(0, 1), { directory })
    await server.publish('debian', 'trixie-backports', debian, [...go('1.28'), ...go('1.29')])
    expect(await download(server, locked, { directory })).toEqual(go('1.28'))
  })

  test('a package or an index with other content is refused', async () => {
    await using server = new SignedMirror()
    const [locked] = await server.publish('debian', 'trixie', debian, ['nft 1.0-1'])
    server.files.set(`debian/${locked!.path}`, 'other')
    await expect(download(server, [locked!])).rejects.toThrow('.deb has a wrong checksum')
    server.files.delete(`debian/${locked!.path}`)
    server.files.set('debian/dists/trixie/main/binary-amd64/Packages.xz', 'other')
    await expect(download(server, [locked!])).rejects.toThrow('Packages.xz has a wrong checksum')
  })

  test('a damaged index in the cache is downloaded again', async () => {
    await using server = new SignedMirror()
    const published = await server.publish('debian', 'trixie', debian, ['nft 1.0-1'])
    const cache = mkdtempSync(join(scratch, 'indexes-'))
    const versions = () => open([server.url('debian')], [], cache).versions(published[0]!)
    await versions()
    for (const damage of ['', 'other']) {
      writeFileSync(join(cache, readdirSync(cache)[0]!), damage)
      expect(await versions()).toEqual(published)
    }
  })

  test('an update of the lock file needs the security updates, where a suite has any', async () => {
    await using server = new SignedMirror()
    const check = (suite: string) => open([server.url('debian')]).requireSecurityUpdates(suite)
    await server.publish('debian', 'trixie', debian, [])
    await check('trixie-backports')
    await expect(check('trixie')).rejects.toThrow('found no security updates of trixie')
    await server.publish('debian-security', 'trixie-security', debian, [])
    await check('trixie')
  })

  test('an expired suite and missing security updates are reported', async () => {
    await using server = new SignedMirror()
    const locked = await server.publish('debian', 'trixie', debian, ['nft 1.0-1'])
    await server.publish('debian', 'trixie', debian, ['nft 1.1-1'], 'Valid-Until: Sat, 01 Jan 2022 00:00:00 UTC\n')
    const warnings: string[] = []
    expect(await download(server, locked, { warnings })).toEqual(['nft 1.1-1'])
    expect(warnings.join('\n')).toMatch(/has expired.*\n.*without the security updates of trixie/)
  })
})
