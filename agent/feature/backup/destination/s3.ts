import { within } from '../../../../mesh/clock/deadline.ts'
import type { Address } from './address.ts'
import type { Credentials } from './credentials.ts'
import { type Destination, destinationTimeoutMs, type StoredFile } from './destination.ts'

/** The smallest part that S3 accepts in a multipart upload. Also the size of each read. */
const partBytes = 5 * 1024 * 1024
/** Enough for one part at 64 kbit/s. */
const partPatienceMs = 15 * 60_000

/** An S3 destination, using Bun's client. The bucket must exist. */
export function bucketAt({ bucket, prefix }: Address & { kind: 's3' }, credentials: Credentials): Destination {
  const client = new Bun.S3Client({ bucket, ...accessOf(credentials) })
  const entriesOf = async (folder: string) => {
    const below = folder === '' ? prefix : `${prefix}${folder}/`
    const files: StoredFile[] = []
    const folders: string[] = []
    let continuationToken: string | undefined
    do {
      const page = await answered(client.list({ prefix: below, delimiter: '/', continuationToken }))
      for (const { key, size = 0 } of page.contents ?? [])
        files.push({ name: key.slice(below.length), sizeBytes: size })
      for (const common of page.commonPrefixes ?? []) folders.push(common.prefix.slice(below.length, -1))
      continuationToken = page.isTruncated ? page.nextContinuationToken : undefined
    } while (continuationToken !== undefined)
    return { files, folders }
  }
  return {
    list: async (folder = '') => (await entriesOf(folder)).files,
    folders: async (folder) => (await entriesOf(folder)).folders,
    async sizeOf(name) {
      const found = client.stat(prefix + name).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'NoSuchKey') throw error
      })
      return (await answered(found))?.size
    },
    async *read(name, range) {
      const file = client.file(prefix + name)
      const { start, end } = range ?? { start: 0, end: (await answered(file.stat())).size }
      for (let at = start; at < end; at += partBytes) {
        yield await answered(file.slice(at, Math.min(at + partBytes, end)).bytes(), partPatienceMs)
      }
    },
    async write(name, chunks) {
      const stream = new Response(chunks as AsyncGenerator<Uint8Array>)
      const written = client.write(prefix + name, stream, { partSize: partBytes, queueSize: 2 })
      await answered(written, 8 * partPatienceMs)
    },
    remove: (name) => answered(client.delete(prefix + name)),
  }
}

/** Always sets the endpoint, because the client would take missing options from the environment. */
function accessOf(credentials: Credentials): Bun.S3Options {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey, AWS_REGION: region } = credentials
  const endpoint = credentials.AWS_ENDPOINT_URL || (region && `https://s3.${region}.amazonaws.com`)
  if (!accessKeyId || !secretAccessKey || !endpoint) {
    throw new Error('its credentials need AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, and AWS_ENDPOINT_URL or AWS_REGION')
  }
  return {
    accessKeyId,
    secretAccessKey,
    endpoint,
    region: region || 'us-east-1',
    sessionToken: credentials.AWS_SESSION_TOKEN,
  }
}

function answered<T>(asked: Promise<T>, timeoutMs = destinationTimeoutMs): Promise<T> {
  const told = asked.catch(({ code, message }: NodeJS.ErrnoException) => {
    throw new Error(code === undefined ? message : `${message} (${code})`)
  })
  return within(timeoutMs, told, () => new Error(`the server did not respond within ${timeoutMs / 60_000} minutes`))
}
