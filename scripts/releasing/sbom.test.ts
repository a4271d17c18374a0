import { expect, test } from 'bun:test'
import { manifestPath } from '../../agent/payload/manifest.ts'
import { writeTar } from '../../agent/payload/tar.ts'
import { createSbom, recordPackages } from './sbom.ts'

const archive = (files: Record<string, Uint8Array>) =>
  Bun.zstdCompressSync(writeTar(Object.entries(files).map(([path, content]) => ({ path, content, mode: 0o644 }))))

test('lists bundled npm packages, Debian packages, and the modules inside nested Go programs', async () => {
  const npmPackages = new Set<string>()
  const entrypoints = [Bun.resolveSync('@lezer/highlight', import.meta.dir)]
  await Bun.build({ entrypoints, plugins: [recordPackages(npmPackages)] })
  const modules = 'mod\ta.test/main\tv2.0.0\ndep\ta.test/old\tv1.0.0\n=>\ta.test/new\tv1.1.0\n'.padEnd(129, '\n')
  const header = '\xff Go buildinf:\x08\x02'.padEnd(32, '\0')
  const program = Buffer.from(`code${header}\x08go1.26.1\x81\x01${modules}`, 'latin1')
  const packages = [
    { name: 'main', version: '2.0.0', module: 'a.test/main' },
    { name: 'nftables', version: '1.1-1+b1', suite: 'trixie', architecture: 'arm64', sha256: 'ab' },
  ]
  const payload = archive({
    [manifestPath]: Buffer.from(JSON.stringify({ packages })),
    'a.tar.zst': archive({ program }),
  })
  const build = { executable: import.meta.path, version: '1.0.0', commit: 'abc', target: 'linux-arm64' }
  const tools = [{ name: 'gcc-12', version: '12.2', suite: 'bookworm', architecture: 'amd64', sha256: 'cd', path: '' }]
  const { components } = JSON.parse(
    await createSbom({ ...build, npmPackages, archives: [payload], bunSha256: 'ef', tools }),
  )
  expect(components).toMatchObject([
    { name: 'gcc-12', scope: 'excluded' },
    {
      purl: 'pkg:deb/debian/nftables@1.1-1%2Bb1?arch=arm64&distro=trixie',
      hashes: [{ content: 'ab' }],
      licenses: [{ expression: 'GPL-2.0-only' }],
    },
    { purl: 'pkg:golang/a.test/main@v2.0.0' },
    { purl: 'pkg:golang/a.test/new@v1.1.0' },
    { purl: 'pkg:golang/stdlib@1.26.1' },
    { name: '@lezer/common', licenses: [{ expression: 'MIT' }] },
    { purl: expect.stringContaining('pkg:npm/%40lezer/highlight@') },
    { name: 'bun', version: Bun.version, hashes: [{ content: 'ef' }] },
  ])
})
