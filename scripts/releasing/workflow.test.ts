/** The release workflow's own steps and the real gh, with shell scripts as executables. test/install/published-release.long.ts builds the real ones. */

import { afterAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readRelease } from '../../agent/feature/operations/upgrade/command/source.ts'
import { download } from '../../agent/feature/operations/upgrade/transfer/download.ts'
import { executableFor, verifyRelease } from '../../agent/release/manifest.ts'
import { parseSigningKey } from '../../agent/release/signature.ts'
import { ReleaseService, repository } from '../../test/fixtures/github/release-service.ts'
import { type Push, releaseWorkflow, runJob } from '../../test/fixtures/github/workflow.ts'
import { unoptimised } from '../../test/fixtures/go-flags.ts'
import { createSigningKey } from '../../test/fixtures/signed-release.ts'
import { output, run } from '../../test/lab/command.ts'

setDefaultTimeout(120_000)

const root = mkdtempSync(join(tmpdir(), 'skein-workflow-'))
afterAll(() => rmSync(root, { recursive: true }))
const newFolder = (): string => mkdtempSync(join(root, 'folder-'))
const publicKey = createSigningKey(join(root, 'key'))
const signer = parseSigningKey(publicKey)
/** A pasted secret often lacks the last line break, without which ssh-keygen refuses a key. */
const secret = readFileSync(join(root, 'key'), 'utf8').trim()

function pushOf(version: string, service: ReleaseService): Push {
  const checkout = newFolder()
  const program = join(import.meta.dir, '../../test/fixtures/github/quick-release.ts')
  mkdirSync(join(checkout, 'scripts'))
  writeFileSync(join(checkout, 'scripts/release'), `#!/bin/sh\nexec '${process.execPath}' '${program}' "$@"\n`, {
    mode: 0o755,
  })
  writeFileSync(join(checkout, 'package.json'), JSON.stringify({ version, private: true }, undefined, 2))
  return { checkout, tag: `v${version}`, secret, service }
}

const urlAt = (service: ReleaseService, path: string): string => `${service.url}/${repository}/releases/${path}`

/** Downloads install.sh and runs it. Returns what the installed program prints, or the error. */
async function install(url: string): Promise<string> {
  const script = 'curl -fsSLO "$0/install.sh"; sh install.sh --bin-dir . "$0" >/dev/null; ./skein'
  const { stdout, stderr } = await run(['env', '-C', newFolder(), 'sh', '-ec', script, url])
  return stdout || stderr
}

test('a tag publishes every file, and install.sh and an upgrade take them from there', async () => {
  await using service = new ReleaseService(newFolder())
  const push = pushOf('1.0.0', service)
  const printed = (await runJob('check', push)) + (await runJob('build', push))
  expect(printed).not.toContain(secret.split('\n')[3]!)
  const [{ assets, body }] = service.releases as [ReleaseService['releases'][0]]
  expect(assets.toSorted()).toEqual(readdirSync(join(push.checkout, 'dist/release')).sort())
  expect(body).toContain(`\`${urlAt(service, 'download/v1.0.0')}\``)
  expect(body).toContain(signer.fingerprint)
  const latest = urlAt(service, 'latest/download')
  expect(await install(latest)).toBe(`skein 1.0.0 linux-${process.arch}\n`)

  const key = parseSigningKey(await output(['curl', '-fsSL', `${latest}/release-key.pub`]))
  const { manifest: text, signature, url } = await readRelease(latest)
  const { manifest } = verifyRelease(text, signature, [key])
  // A node that was off downloads after the next release has been published.
  await runJob('build', pushOf('1.1.0', service))
  for (const target of ['linux-x64', 'linux-arm64']) {
    const options = { folder: newFolder(), base: '', peers: [], url, signal: new AbortController().signal }
    await download(executableFor(manifest, target), { ...options, received() {} })
    const [file] = readdirSync(options.folder)
    expect(await output([join(options.folder, file!)])).toBe(`skein 1.0.0 ${target}\n`)
  }

  await runJob('build', pushOf('1.2.0-rc.1', service))
  expect(await install(latest)).toStartWith('skein 1.1.0 ')
  expect(await install(urlAt(service, 'download/v1.2.0-rc.1'))).toStartWith('skein 1.2.0-rc.1 ')
})

test('a failed upload publishes nothing, a new attempt succeeds, and a published release never changes', async () => {
  await using service = new ReleaseService(newFolder())
  const url = urlAt(service, 'download/v1.0.0')
  let duringUpload = ''
  service.onUpload = async (name) => {
    if (name !== 'skein-linux-x64') return undefined
    duringUpload = await install(url)
    return Response.json({ message: 'Forbidden' }, { status: 403 })
  }
  await expect(runJob('build', pushOf('1.0.0', service))).rejects.toThrow('HTTP 403')
  expect([duringUpload, await install(url)]).toEqual([expect.stringContaining('404'), expect.stringContaining('404')])

  // A runner that is killed leaves its draft.
  service.releases.push({ id: 9, tag_name: 'v1.0.0', body: '', draft: true, prerelease: false, assets: ['install.sh'] })
  service.onUpload = async () => undefined
  for (const job of ['check', 'build']) await runJob(job, pushOf('1.0.0', service))
  expect(await install(url)).toStartWith('skein 1.0.0 ')

  const published = structuredClone(service.releases)
  await expect(runJob('check', pushOf('1.0.0', service))).rejects.toThrow('is already published')
  await expect(runJob('build', pushOf('1.0.0', service))).rejects.toThrow('already exists')
  expect(service.releases).toEqual(published)
})

test('a wrong tag or secret fails before the tests, and the build waits for the tests', async () => {
  await using service = new ReleaseService(newFolder())
  const check = (change: Partial<Push>) => runJob('check', { ...pushOf('1.0.0', service), ...change })
  await expect(check({ tag: 'v1.0' })).rejects.toThrow('does not name the version')
  await expect(check({ secret: '' })).rejects.toThrow('SIGNING_KEY: add this secret')
  await expect(check({ secret: publicKey })).rejects.toThrow('must be a whole private key')
  await output(['ssh-keygen', '-q', '-t', 'ed25519', '-N', 'passphrase', '-f', join(root, 'locked')])
  await expect(check({ secret: readFileSync(join(root, 'locked'), 'utf8') })).rejects.toThrow('incorrect passphrase')
  const needs = Object.entries(releaseWorkflow.jobs).map(([name, job]) => [name, job.needs])
  expect(Object.fromEntries(needs)).toEqual({ check: undefined, test: 'check', gate: 'check', build: ['test', 'gate'] })
})

test('actionlint accepts the workflows', async () => {
  const module = join(import.meta.dir, '../../test/fixtures/github/actionlint')
  const workflows = join(import.meta.dir, '../../.github/workflows')
  const files = readdirSync(workflows).map((name) => join(workflows, name))
  // Without the linters that only some machines have.
  const command = [
    'go',
    '-C',
    module,
    'run',
    unoptimised,
    'github.com/rhysd/actionlint/cmd/actionlint',
    '-shellcheck=',
    '-pyflakes=',
    // actionlint 1.7.12 is older than this runner image.
    '-ignore=label "ubuntu-26.04" is unknown',
  ]
  expect(await output([...command, ...files], { timeoutMs: 900_000 })).toBe('')
}, 900_000)
