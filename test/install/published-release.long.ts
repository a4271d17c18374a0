/** The release workflow builds the checked-out commit for every platform and publishes it. Servers install and upgrade from there. */

import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { version } from '../../package.json'
import { debianNames, hostTarget, targets } from '../../scripts/payload/packages.ts'
import { makeScratch, root } from '../executable/built.ts'
import { ReleaseService, repository } from '../fixtures/github/release-service.ts'
import { runJob } from '../fixtures/github/workflow.ts'
import { makeImages } from '../fixtures/images/make.ts'
import { createSigningKey } from '../fixtures/signed-release.ts'
import { output } from '../lab/command.ts'
import { Container } from '../lab/container.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { checksumOf } from '../lab/sites/upgrade-scene.ts'
import { runFirstPod } from './first-pod.ts'
import { checksumsIn, serviceFacts } from './upgraded-host.ts'

const limitMs = 1800_000
setDefaultTimeout(limitMs)

const scratch = makeScratch('published')
const [checkout, stored] = [join(scratch.path, 'checkout'), join(scratch.path, 'service')]
const service = new ReleaseService(stored)
const fileOf = (name: string): string => service.fileOf(service.releases[0]!, name)
const debianPackage = (target = hostTarget): string => `skein_${version}_${debianNames[target].architecture}.deb`
let sha256: string

beforeAll(async () => {
  mkdirSync(stored)
  await output(['git', 'clone', '--quiet', '--shared', root, checkout])
  createSigningKey(join(scratch.path, 'key'))
  const push = { checkout, tag: `v${version}`, secret: readFileSync(join(scratch.path, 'key'), 'utf8'), service }
  for (const job of ['check', 'build']) console.log(await runJob(job, push))
  sha256 = await checksumOf(fileOf(`skein-${hostTarget}`))
}, 4 * limitMs)

afterAll(async () => {
  await service[Symbol.asyncDispose]()
  scratch.remove()
})

type Shell = (script: string) => Promise<string>

/** Scripts run in the new server's /root, with RELEASE_URL set. The container has only a loopback, so it serves the release itself. */
async function onNewServer(use: (shell: Shell, container: Container) => Promise<void>): Promise<void> {
  const container = await Container.start('published', makeImages(['busybox']))
  try {
    const program = join(import.meta.dir, '../fixtures/github/release-service.ts')
    const address = 'until [ -s /run/address ]; do sleep 0.1; done; cat /run/address'
    await container.output(['systemd-run', '-p', 'StandardOutput=file:/run/address', process.execPath, program, stored])
    const origin = (await container.output(['sh', '-c', address])).trim()
    const env = { RELEASE_URL: `${origin}/${repository}/releases/download/v${version}` }
    await use(
      (script) => container.output(['sh', '-ec', `cd /root; ${script}`], { env, timeoutMs: limitMs }),
      container,
    )
  } finally {
    await container.remove()
  }
}

test('the signature covers every published file, and each architecture has its executable and package', async () => {
  const verify = `echo "skein $(cat release-key.pub)" >../signers
    ssh-keygen -q -Y verify -f ../signers -I skein -n skein-release -s SHA256SUMS.sig <SHA256SUMS && sha256sum --check SHA256SUMS`
  const checked = (await output(['env', '-C', fileOf(''), 'sh', '-ec', verify])).match(/^.*(?=: OK$)/gm)!
  const signed = ['SHA256SUMS', 'release.json'].flatMap((name) => [name, `${name}.sig`])
  expect(service.releases[0]!.assets.toSorted()).toEqual([...checked, ...signed].sort())
  const elfMachines = { 'linux-x64': 62, 'linux-arm64': 183 }
  for (const target of targets) {
    const [executable, deb] = [fileOf(`skein-${target}`), fileOf(debianPackage(target))]
    expect((await Bun.file(executable).slice(18, 19).bytes())[0]).toBe(elfMachines[target])
    expect(await output(['dpkg-deb', '--field', deb, 'Architecture'])).toBe(`${debianNames[target].architecture}\n`)
    const packaged = 'dpkg-deb --fsys-tarfile "$0" | tar -xO ./usr/bin/skein | cmp - "$1"'
    await output(['sh', '-c', packaged, deb, executable])
  }
})

test('install.sh installs it, and the node runs a pod', () =>
  onNewServer(async (shell, container) => {
    await shell('curl -fLO $RELEASE_URL/install.sh; sh install.sh $RELEASE_URL')
    expect(await runFirstPod(container)).toBe('started\n')
    expect(await checksumsIn(container)).toBe(sha256)
  }))

test('the Debian package installs, and the node runs a pod', () =>
  onNewServer(async (shell, container) => {
    await shell(`curl -fLO $RELEASE_URL/${debianPackage()}; dpkg --install ${debianPackage()}`)
    expect(await runFirstPod(container)).toBe('started\n')
    expect(await checksumsIn(container)).toBe(sha256)
  }))

test('a node of the last release upgrades from its URL and rolls back, while its pod keeps running', async () => {
  const previous = await releaseExecutable()
  await onNewServer(async (shell, container) => {
    await container.output(['cp', previous, '/usr/local/bin/skein'])
    await runFirstPod(container)
    const before = await serviceFacts(container)
    await shell('curl -fLO $RELEASE_URL/release-key.pub; skein upgrade trust release-key.pub')
    await shell('skein upgrade start $RELEASE_URL --min-healthy 30s')
    expect([await serviceFacts(container), await checksumsIn(container)]).toEqual([before, sha256])
    await shell('skein upgrade rollback --wait')
    expect([await serviceFacts(container), await checksumsIn(container)]).toEqual([before, await checksumOf(previous)])
  })
})
