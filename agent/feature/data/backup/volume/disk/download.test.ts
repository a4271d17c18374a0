import { expect, test } from 'bun:test'
import { RateLimit } from '../../../../../../mesh/concurrency/rate-limit.ts'
import type { RepositoryFiles } from '../restic/files.ts'
import type { Restic } from '../restic/restic.ts'
import { download } from './download.ts'

test('what restic reads passes the rate limit, and a waiting read can be aborted', async () => {
  const stopping = new AbortController()
  const limit = new RateLimit(
    () => 20_000,
    async () => stopping.abort(new Error('stopped while waiting')),
  )
  const files = { read: async () => new Uint8Array(1e6) } as unknown as RepositoryFiles
  const restic = { run: (paced: RepositoryFiles) => paced.read('data/a', { start: 0, end: 1e6 }) } as unknown as Restic
  const result = download(restic, { id: 'a', files }, { target: '', limit, progress() {}, signal: stopping.signal })
  await expect(result).rejects.toThrow('stopped while waiting')
})
