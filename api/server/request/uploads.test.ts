import { expect, test } from 'bun:test'
import { maxBodyBytes, type Upload, Uploads } from './uploads.ts'

test('an upload whose client has already disconnected does not wait for budget', async () => {
  const uploads = new Uploads(1000)
  const init = { method: 'POST', headers: { 'content-length': String(maxBodyBytes) } }
  const begin = (signal?: AbortSignal): Upload =>
    uploads.begin(new Request('http://localhost/', { ...init, signal }), 'tenant')
  const usingBudget = Array.from({ length: 10 }, () => begin())
  const abandoned = begin(AbortSignal.abort())
  await expect(abandoned.arrival.promise).rejects.toMatchObject({ code: 400 })
  for (const upload of [abandoned, ...usingBudget]) uploads.end(upload)
})
