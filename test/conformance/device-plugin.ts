import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { unoptimised } from '../fixtures/go-flags.ts'
import { writeImageArchive } from '../fixtures/images/archive.ts'
import { TestRegistry } from '../fixtures/registry/registry.ts'
import { built, go } from './programs.ts'

const repository = 'e2e-test-images/sample-device-plugin'
const tag = '1.8.0'

/** Adds Kubernetes' sample of a device plugin to the images of its tests, once they are built. */
export async function addDevicePluginImage(): Promise<void> {
  if (existsSync(join(built.images, 'docker/registry/v2/repositories', repository, '_manifests/tags', tag))) return
  const scratch = mkdtempSync(join(tmpdir(), 'skein-device-plugin-'))
  const [root, archive] = [join(scratch, 'root'), join(scratch, 'image.tar')]
  const registry = await TestRegistry.start(5095, { storage: built.images })
  try {
    mkdirSync(join(root, 'tmp'), { recursive: true })
    await go(
      'build',
      unoptimised,
      '-ldflags',
      '-s -w',
      '-o',
      join(root, 'plugin'),
      'k8s.io/kubernetes/test/images/sample-device-plugin',
    )
    const image = { name: `registry.k8s.io/${repository}:${tag}`, layers: [root], config: { Entrypoint: ['/plugin'] } }
    writeImageArchive(archive, image, join(scratch, 'layout'))
    await registry.push(archive)
  } finally {
    await registry.remove()
    rmSync(scratch, { recursive: true, force: true })
  }
}
