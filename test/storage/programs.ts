import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
import { build, built } from '../conformance/programs.ts'
import { unoptimised } from '../fixtures/go-flags.ts'
import { writeImageArchive } from '../fixtures/images/archive.ts'
import { busyboxRoot, path } from '../fixtures/images/root.ts'
import { TestRegistry } from '../fixtures/registry/registry.ts'
import { output } from '../lab/command.ts'

const source = join(import.meta.dir, 'go')
const programs = join(cacheDirectory('storage'), 'programs')
export const secretsStore = 'sigs.k8s.io/secrets-store-csi-driver'

/** Programs, by the names of images that manifests ask for. Their versions are those of go.mod, whatever a tag says. */
const images = {
  'sig-storage/csi-provisioner:v6.3.0': 'csi-provisioner',
  'sig-storage/csi-attacher:v4.12.0': 'csi-attacher',
  'sig-storage/csi-resizer:v2.2.0': 'csi-resizer',
  'sig-storage/csi-snapshotter:v8.6.0': 'csi-snapshotter',
  'sig-storage/snapshot-controller:v8.5.0': 'snapshot-controller',
  'sig-storage/csi-node-driver-registrar:v2.13.0': 'csi-node-driver-registrar',
  'sig-storage/csi-node-driver-registrar:v2.17.0': 'csi-node-driver-registrar',
  'sig-storage/livenessprobe:v2.15.0': 'livenessprobe',
  'sig-storage/livenessprobe:v2.19.0': 'livenessprobe',
  'sig-storage/hostpathplugin:v1.17.1': 'hostpathplugin',
  'e2e-test-images/busybox:1.36.1-1': 'hostpathplugin',
  'csi-secrets-store/driver:v1.5.5': 'secrets-store-csi-driver',
  'csi-secrets-store/provider:1': 'secrets-provider',
}

const go = (...args: string[]) =>
  output(['go', '-C', source, ...args], { env: { CGO_ENABLED: '0', GOBIN: programs }, timeoutMs: 3600_000 })

/** Where the files of a Go module lie, its manifests among them. */
export async function moduleFolder(name: string): Promise<string> {
  return (JSON.parse(await go('mod', 'download', '-json', name)) as { Dir: string }).Dir
}

/**
 * Builds drivers and sidecars, and adds their images to those of Kubernetes' own tests. Needs what these need.
 * @param wanted the names of programs; all by default
 */
export async function addStorageImages(wanted: readonly string[] = Object.values(images)): Promise<void> {
  await build()
  const chosen = Object.entries(images).filter(([, program]) => wanted.includes(program))
  const files = readdirSync(source, { recursive: true, encoding: 'utf8' }).filter((name) => /\.(go|mod)$/.test(name))
  const texts = [JSON.stringify(chosen), ...files.sort().map((name) => readFileSync(join(source, name), 'utf8'))]
  const stamp = join(built.images, `storage-${Bun.hash(texts.join()).toString(36)}`)
  if (existsSync(stamp)) return
  await go('install', unoptimised, '-ldflags', '-s -w', 'tool', './...')
  // With its own dependencies, which are older.
  if (wanted.includes('secrets-store-csi-driver'))
    await go('install', unoptimised, '-ldflags', '-s -w', `${secretsStore}/cmd/secrets-store-csi-driver@v1.5.5`)
  const scratch = mkdtempSync(join(tmpdir(), 'skein-storage-'))
  const registry = await TestRegistry.start(5094, { storage: built.images })
  try {
    const [busybox, archive] = [busyboxRoot(scratch), join(scratch, 'image.tar')]
    for (const [name, program] of chosen) {
      mkdirSync(join(scratch, program), { recursive: true })
      cpSync(join(programs, program), join(scratch, program, program))
      const config = { Env: [`PATH=${path}`], Entrypoint: [`/${program}`] }
      const image = { name: `registry.k8s.io/${name}`, layers: [busybox, join(scratch, program)], config }
      writeImageArchive(archive, image, join(scratch, 'layout'))
      await registry.push(archive)
    }
    writeFileSync(stamp, '')
  } finally {
    await registry.remove()
    rmSync(scratch, { recursive: true, force: true })
  }
}
