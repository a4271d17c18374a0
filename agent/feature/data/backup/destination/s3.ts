import type { PaceFor } from '../../../../framework/bulk/bulk-transfers.ts'
import type { Address } from './address.ts'
import type { Credentials } from './credentials.ts'
import type { Destination, StoredFile } from './destination.ts'
import { elements, type S3Error, send, textOf } from './s3-client.ts'
import { checkLifecycle } from './s3-lifecycle.ts'
import { accessOf, type S3Access } from './s3-signature.ts'

/** The smallest part that S3 accepts in a multipart upload. Also the size of each read. */
const partBytes = 5 * 1024 * 1024

/** An S3 destination. The bucket must exist. */
export function bucketAt(
  { bucket, prefix }: Address & { kind: 's3' },
  credentials: Credentials,
  paceFor?: PaceFor,
): Destination {
  const access = accessOf(bucket, credentials)
  access.pace = paceFor?.(new URL(access.bucketUrl).hostname)
  const entriesOf = (folder: string) => listBelow(access, folder === '' ? prefix : `${prefix}${folder}/`)
  const sizeOf = async (name: string) => {
    const response = await send(access, { method: 'HEAD', key: prefix + name }).catch(ignoring(404))
    return response && Number(response.headers.get('content-length'))
  }
  return {
    list: async (folder = '') => (await entriesOf(folder)).files,
    folders: async (folder) => (await entriesOf(folder)).folders,
    sizeOf,
    async *read(name, range) {
      const { start, end } = range ?? { start: 0, end: await sizeOf(name) }
      if (end === undefined) throw new Error(`the bucket has no file ${name} (NoSuchKey)`)
      for (let at = start; at < end; at += partBytes) {
        const length = Math.min(partBytes, end - at)
        const { body } = await send(access, {
          method: 'GET',
          key: prefix + name,
          headers: { range: `bytes=${at}-${at + length - 1}` },
        })
        if (body.length !== length)
          throw new Error(`the server sent ${body.length} bytes of ${name} instead of ${length}`)
        yield body
      }
    },
    checkExpiry: (sample) => checkLifecycle(access, `${prefix}skein-`, sample && prefix + sample),
    write: (name, chunks) => upload(access, prefix + name, chunks),
    async remove(name) {
      await send(access, { method: 'DELETE', key: prefix + name }).catch(ignoring(404))
      if (credentials.S3_DELETE_VERSIONS === 'true') await removeVersions(access, prefix + name)
    },
  }
}

function ignoring(...statuses: number[]): (error: S3Error) => undefined {
  return (error) => {
    if (!statuses.includes(error.status)) throw error
  }
}

async function listBelow(access: S3Access, prefix: string): Promise<{ files: StoredFile[]; folders: string[] }> {
  const files: StoredFile[] = []
  const folders: string[] = []
  let token = ''
  do {
    const query = { 'list-type': '2', prefix, delimiter: '/', ...(token && { 'continuation-token': token }) }
    const { body } = await send(access, { method: 'GET', query })
    if (!body.includes('<ListBucket'))
      throw new Error('the response is not an S3 listing: check AWS_ENDPOINT_URL and S3_ADDRESSING_STYLE')
    for (const one of elements(body, 'Contents'))
      files.push({ name: textOf(one, 'Key').slice(prefix.length), sizeBytes: Number(textOf(one, 'Size')) })
    for (const one of elements(body, 'CommonPrefixes')) folders.push(textOf(one, 'Prefix').slice(prefix.length, -1))
    const isTruncated = textOf(body, 'IsTruncated') === 'true'
    const next = isTruncated ? textOf(body, 'NextContinuationToken') : ''
    if (isTruncated && (next === '' || next === token))
      throw new Error('the server sent only a part of the listing: use a server that supports ListObjectsV2')
    token = next
  } while (token)
  return { files, folders }
}

/** Full parts, then one that is shorter and may be empty. Each part overwrites the one before. */
async function* partsOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer<ArrayBuffer>> {
  const part = Buffer.allocUnsafe(partBytes)
  let filled = 0
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const piece = chunk.subarray(at, at + partBytes - filled)
      part.set(piece, filled)
      at += piece.length
      filled = (filled + piece.length) % partBytes
      if (filled === 0) yield part
    }
  }
  yield part.subarray(0, filled)
}

async function upload(access: S3Access, key: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  let uploadId = ''
  const parts: string[] = []
  try {
    for await (const body of partsOf(chunks)) {
      if (parts.length === 0 && body.length < partBytes) {
        await send(access, { method: 'PUT', key, body })
        return
      }
      if (body.length === 0) break
      uploadId ||= textOf((await send(access, { method: 'POST', key, query: { uploads: '' } })).body, 'UploadId')
      if (!uploadId) throw new Error('the server did not start a multipart upload: check AWS_ENDPOINT_URL')
      const partNumber = String(parts.length + 1)
      const { headers } = await send(access, { method: 'PUT', key, query: { partNumber, uploadId }, body })
      parts.push(`<Part><PartNumber>${partNumber}</PartNumber><ETag>${headers.get('etag')}</ETag></Part>`)
    }
    const body = Buffer.from(`<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`)
    await send(access, {
      method: 'POST',
      key,
      query: { uploadId },
      headers: { 'content-type': 'application/xml' },
      body,
    })
  } catch (error) {
    // If this fails too, the parts stay until a lifecycle rule removes them.
    if (uploadId) await send(access, { method: 'DELETE', key, query: { uploadId } }).catch(() => {})
    throw error
  }
}

/** Delete markers go last, and only if no version is left, because the file would otherwise reappear. */
async function removeVersions(access: S3Access, key: string): Promise<void> {
  const { body } = await send(access, { method: 'GET', query: { versions: '', prefix: key } })
  // A version that is the latest was written by another node after the deletion.
  const versions = elements(body, 'Version')
    .filter((one) => textOf(one, 'IsLatest') !== 'true')
    .reverse()
  const markers = textOf(body, 'IsTruncated') === 'true' ? [] : elements(body, 'DeleteMarker')
  for (const one of [...versions, ...markers].filter((each) => textOf(each, 'Key') === key)) {
    const query = { versionId: textOf(one, 'VersionId') }
    // Servers refuse a locked version with 400 or 403.
    if (!(await send(access, { method: 'DELETE', key, query }).catch(ignoring(400, 403, 404)))) return
  }
}
