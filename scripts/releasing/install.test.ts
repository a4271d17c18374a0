/** Assembles releases of stand-in executables, and installs them over HTTP with the real install.sh. */

import { afterAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { createSigningKey } from '../../test/fixtures/signed-release.ts'
import { output, run } from '../../test/lab/command.ts'
import { clientTargets } from '../executable/client.ts'
import { debianNames, type Target } from '../payload/packages.ts'
import { assembleRelease } from './assemble.ts'

setDefaultTimeout(60_000)

const root = mkdtempSync(join(tmpdir(), 'skein-install-'))
const server = Bun.serve({
  hostname: '127.0.0.1',
  port: 0,
  async fetch({ url }) {
    const file = Bun.file(join(root, new URL(url).pathname))
    return (await file.exists()) ? new Response(file) : new Response('', { status: 404 })
  },
})
afterAll(async () => {
  await server.stop(true)
  rmSync(root, { recursive: true })
})
for (const name of ['key', 'other']) createSigningKey(join(root, name))
const both: Target[] = ['linux-x64', 'linux-arm64']
const previous = '#!/bin/sh\necho skein 1.9.0\n'

const saveInputs = (_targets: unknown, file: string) => writeFileSync(file, '')

async function release({ version = '1.10.0', key = 'key', targets = both, status = 0 } = {}) {
  const name = crypto.randomUUID()
  const folder = join(root, name)
  const build = (target: Target, outfile: string) => {
    writeFileSync(outfile, `#!/bin/sh\necho skein ${version} ${target}\nexit ${status}\n`)
    writeFileSync(`${outfile}.cdx.json`, '{}')
    writeFileSync(join(dirname(outfile), `skein_${version}_${debianNames[target].architecture}.deb`), '')
  }
  // The installer must not take a client for the executable.
  const clients = {
    targets: clientTargets,
    build(_target: string, outfile: string) {
      for (const suffix of ['', '.cdx.json']) writeFileSync(outfile + suffix, '{}')
    },
  }
  await assembleRelease({
    folder,
    keyFile: join(root, key),
    version,
    commit: 'abc',
    targets,
    build,
    clients,
    saveInputs,
  })
  return { folder, url: `${server.url}${name}` }
}

const good = await release()

/** Installs over `previous`, with only the listed tools on the PATH. */
async function install(args: string[], { machine = 'x86_64', downloader = 'curl', service = '' } = {}) {
  const [bin, tools] = [mkdtempSync(join(root, 'bin dir')), mkdtempSync(join(root, 'tools'))]
  const names = `${downloader} ssh-keygen awk cat chmod grep head mkdir mktemp mv rm sha256sum sort sync tr wc`
  for (const name of names.split(' ')) symlinkSync(Bun.which(name)!, join(tools, name))
  writeFileSync(join(tools, 'uname'), `#!/bin/sh\necho Linux ${machine}\n`, { mode: 0o755 })
  const execStart = `{ path=${resolve(bin, service)} ; argv[]=skein start ; ignore_errors=no }`
  if (service) writeFileSync(join(tools, 'systemctl'), `#!/bin/sh\necho '${execStart}'\n`, { mode: 0o755 })
  writeFileSync(join(bin, 'skein'), previous, { mode: 0o755 })
  const command = ['/bin/sh', join(good.folder, 'install.sh'), '--bin-dir', bin, ...args]
  const { exitCode, stderr } = await run(command, { env: { PATH: tools, no_proxy: '127.0.0.1' } })
  const installed = readFileSync(join(bin, 'skein'), 'utf8')
  expect(readdirSync(bin)).toEqual(['skein'])
  expect(installed === previous).toBe(exitCode !== 0)
  return exitCode === 0 ? installed + stderr : stderr
}

test("installs the executable for the machine's architecture, from a URL or a directory", async () => {
  expect(await install([good.url])).toContain('1.10.0 linux-x64')
  expect(await install([good.folder], { machine: 'aarch64' })).toContain('1.10.0 linux-arm64')
  const downloader = Bun.which('wget') ? 'wget' : 'curl'
  expect(await install([`${good.url}/release.json`], { downloader })).toContain('1.10.0 linux-x64')
})

test('the checksums cover every artefact', async () => {
  const checked = await output(['env', '-C', good.folder, 'sha256sum', '--check', 'SHA256SUMS'])
  expect(checked.trim().split('\n')).toHaveLength(19)
})

test.each([
  ['skein-linux-x64', 'skein', 'Skein', 'does not have the checksum'],
  ['skein-linux-x64', 'exit 0', '', 'does not have the checksum'],
  ['skein-linux-x64', 'exit 0', 'exit 000', 'larger than expected'],
  ['release.json', '1.10.0', '1.11.0', 'the release was changed'],
  ['release.json.sig', 'U1NI', '', 'the release was changed'],
])('rejects a change to %s (%#)', async (name, from, to, message) => {
  const { folder, url } = await release()
  writeFileSync(join(folder, name), readFileSync(join(folder, name), 'utf8').replace(from, to))
  expect(await install([url])).toContain(message)
})

test('accepts another signer only with --key', async () => {
  const { url } = await release({ key: 'other' })
  expect(await install([url])).toMatch(/signed by another key.*--key/)
  expect(await install([url, '--key', join(root, 'other.pub')])).toContain('1.10.0 linux-x64')
  expect(await install([good.url, '--key', join(root, 'other.pub')])).toContain('signed by another key')
  expect(await install([url, '--key', join(root, 'other')])).toContain('must name a public key')
})

test('downgrades only with --version', async () => {
  const { url } = await release({ version: '1.9.0-rc.1' })
  expect(await install([url])).toContain('to downgrade, add --version 1.9.0-rc.1')
  expect(await install([url, '--version', '1.10.0'])).toContain('instead of 1.10.0')
  expect(await install([url, '--version', '1.9.0-rc.1'])).toContain('1.9.0-rc.1 linux-x64')
})

test('explains a wrong URL and an unsuitable machine', async () => {
  expect(await install([])).toContain('URL of the release is missing')
  expect(await install([`${good.url}/none`])).toMatch(/cannot download release.json.*releases\/download\/TAG/)
  expect(await install([good.url], { machine: 'armv7l' })).toContain('this is Linux armv7l')
  expect(await install([(await release({ targets: ['linux-arm64'] })).url])).toContain('no executable for linux-x64')
  expect(await install([(await release({ status: 1 })).url])).toContain('does not run on this machine')
})

test('a failed release leaves nothing behind, and an existing one is kept', async () => {
  const before = readdirSync(root)
  const plan = { keyFile: join(root, 'key'), version: '1.0.0', commit: 'abc', targets: both, build() {}, saveInputs }
  await expect(assembleRelease({ ...plan, folder: join(root, 'failed') })).rejects.toThrow('ENOENT')
  await expect(assembleRelease({ ...plan, folder: good.folder })).rejects.toThrow('already exists')
  expect(readdirSync(root)).toEqual(before)
})

test('warns if a restart would not run the installed file', async () => {
  expect(await install([good.url], { service: '/usr/bin/skein' })).toContain('the service runs /usr/bin/skein,')
  expect(await install([good.url], { service: 'skein' })).not.toContain('the service runs')
})
