import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { go } from '../conformance/programs.ts'
import { unoptimised } from '../fixtures/go-flags.ts'
import { writeImageArchive } from '../fixtures/images/archive.ts'

/** Kubernetes' sample of an extension's API server, and the etcd that it keeps its objects in. */
const programs = { 'sample-apiserver': 'k8s.io/sample-apiserver', etcd: 'go.etcd.io/etcd/server/v3' }

/** Writes `skein.local/extension:1` into a folder of images. */
export async function writeExtensionImage(images: string): Promise<void> {
  const scratch = mkdtempSync(join(tmpdir(), 'skein-extension-'))
  const root = join(scratch, 'root')
  mkdirSync(join(root, 'tmp'), { recursive: true })
  for (const [name, path] of Object.entries(programs))
    await go('build', unoptimised, '-ldflags', '-s -w', '-o', join(root, name), path)
  const image = { name: 'skein.local/extension:1', layers: [root], config: { Entrypoint: ['/sample-apiserver'] } }
  writeImageArchive(join(images, 'extension-1.tar'), image, join(scratch, 'layout'))
  rmSync(scratch, { recursive: true, force: true })
}
