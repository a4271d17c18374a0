import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ImageDescription, writeImageArchive } from '../fixtures/images/archive.ts'
import { path } from '../fixtures/images/root.ts'
import { TestRegistry } from '../fixtures/registry/registry.ts'
import { ImageRoots, type ImageSources } from './image-roots.ts'
import { downloadImage } from './upstream-image.ts'

const tests = 'registry.k8s.io/e2e-test-images'
export const agnhostImage = `${tests}/agnhost:2.66.1`

/** Images by the names that Kubernetes' tests ask for. They are Debian where Kubernetes' own are Alpine. */
async function describeImages(roots: ImageRoots): Promise<(Omit<ImageDescription, 'name'> & { names: string[] })[]> {
  const Env = [`PATH=${path}`]
  const ports = [80, 5000, 8080, 8081, 9376].map((port) => [`${port}/tcp`, {}])
  const agnhost = { Env, Entrypoint: ['/agnhost'], Cmd: ['pause'], ExposedPorts: Object.fromEntries(ports) }
  const web = { Env, Cmd: ['nginx', '-g', 'daemon off;'], ExposedPorts: { '80/tcp': {} } }
  const shell = { Env, Cmd: ['sh'] }
  const pause = { layers: [roots.pause()], config: { Entrypoint: ['/pause', '-P'], User: '65535:65535' } }
  const [debian, busybox] = [roots.debian(), roots.busybox()]
  const whole = [debian, roots.agnhost(), await roots.ownRegistry(pause)]
  const picture = (name: string) => ({
    names: [`${tests}/${name}:1.8`],
    layers: [...whole, roots.picture(name)],
    config: { ...agnhost, Cmd: ['test-webserver'] },
  })
  return [
    { names: ['registry.k8s.io/pause:3.10.2'], ...pause },
    { names: [agnhostImage, `${tests}/agnhost:2.55`], layers: whole, config: agnhost },
    { names: [`${tests}/busybox:1.37.0-2`, 'docker.io/library/busybox:latest'], layers: [busybox], config: shell },
    { names: [`${tests}/nonroot:1.5`], layers: [busybox], config: { ...shell, User: '1234' } },
    { names: [`${tests}/nonewprivs:1.4`], layers: [busybox, roots.privileges()], config: { Env, Cmd: ['nnp'] } },
    {
      names: [`${tests}/nginx:1.27.0-2`, `${tests}/nginx:1.28.0-2`, 'docker.io/library/nginx:latest'],
      layers: [debian],
      config: web,
    },
    {
      names: [`${tests}/glibc-dns-testing:2.1.1`, `${tests}/perl:5.26`, `${tests}/ipc-utils:1.4`],
      layers: [debian],
      config: { Env, Cmd: ['bash'] },
    },
    { names: ['registry.k8s.io/build-image/distroless-iptables:v0.9.10'], layers: [debian], config: shell },
    ...['kitten', 'nautilus'].map(picture),
    {
      names: [`${tests}/apparmor-loader:1.4`],
      layers: [roots.profileLoader()],
      config: { Env, Entrypoint: ['/apparmor-loader'] },
    },
    {
      names: [`${tests}/sample-apiserver:1.29.2`],
      layers: [roots.program('sample-apiserver', '')],
      config: { Entrypoint: ['/sample-apiserver'] },
    },
    {
      names: [`${tests}/regression-issue-74839:1.5`],
      layers: [roots.program('regression-issue-74839', '')],
      config: { Entrypoint: ['/regression-issue-74839'] },
    },
    {
      names: ['registry.k8s.io/etcd:3.7.0-0'],
      layers: [roots.program('etcd', 'usr/local/bin')],
      config: { Env, Cmd: ['etcd'] },
    },
  ]
}

/** Puts the images into the storage of a registry. Needs root, and several GB for a while. */
export async function fillRegistry(storage: string, sources: ImageSources): Promise<void> {
  const scratch = mkdtempSync(join(tmpdir(), 'skein-conformance-'))
  const registry = await TestRegistry.start(5093, { storage })
  try {
    mkdirSync(join(scratch, 'roots'))
    for (const { names, ...image } of await describeImages(new ImageRoots(join(scratch, 'roots'), sources))) {
      for (const name of names) {
        const archive = join(scratch, 'image.tar')
        writeImageArchive(archive, { name, ...image }, join(scratch, 'layout'))
        await registry.push(archive)
      }
    }
  } finally {
    await registry.remove()
    rmSync(scratch, { recursive: true, force: true })
  }
}

/**
 * One test looks for "Alpine Linux" in the kitten image. This replaces the Debian-based stand-in with the real image,
 * and returns false if the registry at `origin` cannot supply it.
 */
export async function addAlpineImage(
  storage: string,
  origin = process.env.SKEIN_TEST_IMAGE_REGISTRY ?? `https://${tests.split('/')[0]}`,
): Promise<boolean> {
  const marker = Bun.file(join(storage, 'has-alpine-image'))
  if (await marker.exists()) return true
  const image = await downloadImage(origin, `${tests}/kitten:1.8`).catch((error: Error) => {
    console.log(`the Alpine-based test image is not available, so one ImageVolume test will fail: ${error.message}`)
  })
  if (!image) return false
  const registry = await TestRegistry.start(5093, { storage })
  try {
    await registry.pushImages([image])
  } finally {
    await registry.remove()
  }
  await marker.write(image.manifest)
  return true
}
