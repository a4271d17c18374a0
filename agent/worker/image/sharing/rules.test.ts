import { expect, test } from 'bun:test'
import { isOutage } from '../pull-errors.ts'
import { type CatalogueEntry, withEntry } from './catalogue.ts'
import { type ImageDocument, resolveImage } from './manifests.ts'

const blob = (digest: string) => ({ mediaType: '', digest, size: 1 })

test('a moved tag does not pass its grants to the new image', () => {
  const entry = (digest: string, grant: string): CatalogueEntry => {
    return { name: 'r/app:1', root: blob(digest), grants: [grant], digests: [], isImported: false, resolvedMs: 0 }
  }
  const added = [entry('sha256:1', 'public'), entry('sha256:2', 'a'), entry('sha256:2', 'b')]
  expect(added.reduce<CatalogueEntry[]>(withEntry, [])).toMatchObject([
    { name: 'r/app@sha256:1', grants: ['public'] },
    { name: 'r/app:1', grants: ['b', 'a'] },
  ])
})

test("an index resolves to the node's architecture", async () => {
  const manifest = (architecture: string, variant = '') => ({
    ...blob(architecture + variant),
    platform: { os: 'linux', architecture, variant },
  })
  const index = { manifests: [manifest('amd64', 'v3'), manifest('amd64'), manifest('arm64', 'v8')] }
  const load = async ({ digest }: { digest: string }): Promise<ImageDocument> =>
    digest === 'index' ? index : { config: blob(`config-${digest}`) }
  expect((await resolveImage(blob('index'), load, 'amd64')).id).toBe('config-amd64')
  expect((await resolveImage(blob('index'), load, 'arm64')).id).toBe('config-arm64v8')
  await expect(resolveImage(blob('index'), load, 'riscv64')).rejects.toThrow('no manifest for linux/riscv64')
})

test.each([
  ['failed to do request: Head "https://r/v2/": dial tcp: lookup r: no such host', true],
  ['unexpected status from HEAD request to https://r/v2/: 503 Service Unavailable', true],
  ['unexpected status from GET request to https://r/v2/: 429 Too Many Requests', true],
  ['unexpected status from HEAD request to https://r/v2/app/manifests/503: 401 Unauthorized', false],
  ['failed to authorize: failed to fetch anonymous token: Get "https://auth/": net/http: TLS handshake timeout', true],
  ['failed to authorize: failed to fetch oauth token: Post "https://auth/": Service Unavailable', true],
  ['failed to fetch oauth token: unexpected status from GET request to https://auth/: 401 Unauthorized', false],
  ['unexpected status from HEAD request to https://r/v2/: 522', true],
  ['unexpected status from HEAD request to https://r/v2/: 522 <none>', true],
  ['unexpected status from GET request to https://r/v2/: 403\ndenied: dial tcp 10.0.0.1: 503 Busy', false],
  ['failed to do request: destination policy: Head "http://10.0.0.1/x": dial tcp 10.0.0.1:80: blocked', false],
  ['failed to fetch anonymous token: destination policy: Get "http://10.0.0.1/": dial tcp 10.0.0.1:80: blocked', false],
  ['r/app:500: not found', false],
  ['something new', false],
])('%s is an outage: %p', (message, expected) => {
  expect(isOutage(new Error(message))).toBe(expected)
})
