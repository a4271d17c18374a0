import '../lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pauseImage } from '../../agent/worker/oci/pause-image.ts'
import { addAlpineImage } from './images.ts'

test('the real image is copied once a registry has it, and only once', async () => {
  const { manifest, blobs } = pauseImage(import.meta.path, [])
  const manifests = [
    { digest: 'sha256:0', platform: { os: 'windows', architecture: 'amd64' } },
    ...['amd64', 'arm64'].map((architecture) => ({ digest: manifest, platform: { os: 'linux', architecture } })),
  ]
  let isUp = false
  await using upstream = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    fetch({ url }) {
      if (!isUp) return new Response('', { status: 503 })
      const blob = blobs.get(url.split('/').at(-1)!)
      if (!blob || !('bytes' in blob)) return Response.json({ manifests })
      return new Response(Buffer.from(blob.bytes), { headers: { 'content-type': blob.mediaType } })
    },
  })
  const storage = mkdtempSync(join(tmpdir(), 'skein-upstream-'))
  try {
    expect(await addAlpineImage(storage, upstream.url.origin)).toBe(false)
    isUp = true
    expect(await addAlpineImage(storage, upstream.url.origin)).toBe(true)
    const tag = 'docker/registry/v2/repositories/e2e-test-images/kitten/_manifests/tags/1.8/current/link'
    expect(readFileSync(join(storage, tag), 'utf8')).toBe(manifest)
    isUp = false
    expect(await addAlpineImage(storage, upstream.url.origin)).toBe(true)
  } finally {
    rmSync(storage, { recursive: true })
  }
}, 120_000)
