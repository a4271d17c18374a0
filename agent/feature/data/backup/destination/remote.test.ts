import { expect, spyOn, test } from 'bun:test'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { type ParsedKey, Server, utils } from 'ssh2'
import { lifecycleOf, serveLifecycleBucket } from '../test/lifecycle-bucket.ts'
import { parseCredentials } from './credentials.ts'
import { bucketAt } from './s3.ts'
import { harmfulRule } from './s3-lifecycle.ts'
import { accessOf } from './s3-signature.ts'
import { sftpAt } from './sftp.ts'

const login = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'hush', AWS_SESSION_TOKEN: 'quiet' }

/** Refuses uploads without a checksum, as a bucket with Object Lock does. */
function serveBucket(respond: (line: string) => Response) {
  const requests: string[] = []
  const clientPorts = new Set<number>()
  const server = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    async fetch(request, server) {
      clientPorts.add(server.requestIP(request)!.port)
      const checksum = Bun.MD5.hash(await request.arrayBuffer(), 'base64')
      if (request.method === 'PUT' && request.headers.get('content-md5') !== checksum)
        return new Response('', { status: 400 })
      requests.push(request.method + new URL(request.url).search)
      return respond(requests.at(-1)!)
    },
  })
  const bucket = bucketAt(
    { kind: 's3', text: '', bucket: 'b', prefix: '' },
    { ...login, AWS_ENDPOINT_URL: server.url.href, S3_DELETE_VERSIONS: 'true' },
  )
  return { ...bucket, requests, clientPorts, [Symbol.asyncDispose]: () => server.stop(true) }
}

async function* content(sizeBytes: number, error?: Error) {
  yield Buffer.alloc(sizeBytes, 'abc')
  if (error) throw error
}

test('uploads have checksums, are retried, and are aborted if their source fails', async () => {
  let count = 0
  await using bucket = serveBucket(() => new Response('<UploadId>u</UploadId>', { status: count++ ? 200 : 503 }))
  await bucket.write('small', content(10))
  await expect(bucket.write('large', content(6 << 20, new Error('damaged')))).rejects.toThrow('damaged')
  expect(bucket.requests).toEqual(['PUT', 'PUT', 'POST?uploads=', 'PUT?partNumber=1&uploadId=u', 'DELETE?uploadId=u'])
})

test.each([408, 429, 503])('status %d is retried after the requested wait, on new connections', async (status) => {
  using sleep = spyOn(Bun, 'sleep').mockResolvedValue()
  let count = 0
  await using bucket = serveBucket(
    () => new Response('', count++ < 5 ? { status, headers: { 'retry-after': '5' } } : {}),
  )
  await bucket.write('first', content(10))
  await bucket.write('second', content(10))
  expect(sleep.mock.calls.flat()).toEqual(Array(5).fill(5000))
  expect(bucket.clientPorts.size).toBe(7)
})

test.each([
  [503, '30', 3],
  [503, 'Fri, 01 Jan 2100 00:00:00 GMT', 1],
  [501, '1', 1],
])('status %d with Retry-After: %s fails after %d attempts', async (status, wait, attempts) => {
  using _sleep = spyOn(Bun, 'sleep').mockResolvedValue()
  await using bucket = serveBucket(() => new Response('', { status, headers: { 'retry-after': wait } }))
  await expect(bucket.list()).rejects.toThrow(`status ${status}`)
  expect(bucket.requests).toHaveLength(attempts)
})

test.each([false, true])(
  "only a file's own versions are deleted, and a locked one keeps its marker (locked: %p)",
  async (isLocked) => {
    const entry = (kind: string, key: string, id: number) =>
      `<${kind}><Key>${key}</Key><VersionId>${id}</VersionId></${kind}>`
    const listing =
      entry('DeleteMarker', 'a&amp;b', 2) + entry('Version', 'a&#38;b', 1) + entry('Version', 'a&amp;b.kept', 3)
    await using bucket = serveBucket(
      (line) => new Response(listing, { status: isLocked && line.endsWith('Id=1') ? 403 : 200 }),
    )
    await bucket.remove('a&b')
    expect(bucket.requests.slice(2)).toEqual((isLocked ? [1] : [1, 2]).map((id) => `DELETE?versionId=${id}`))
  },
)

test('a listing that cannot be continued is an error, and not a shorter list', async () => {
  await using bucket = serveBucket(() => new Response('<ListBucketResult><IsTruncated>true</IsTruncated>'))
  await expect(bucket.list()).rejects.toThrow('ListObjectsV2')
})

test("an error names the bucket's region, and no session token", async () => {
  const headers = { 'x-amz-bucket-region': 'eu-west-1' }
  await using bucket = serveBucket(() => new Response('<Message>got quiet</Message>', { status: 301, headers }))
  await expect(bucket.list()).rejects.toThrow('got * (status 301); the bucket is in the region eu-west-1')
})

test('credentials can have comments, and choose virtual-hosted addressing', () => {
  const parsed = parseCredentials(
    'file',
    'AWS_ENDPOINT_URL=s3.test # ours\nS3_ADDRESSING_STYLE="virtual" # why\nSFTP_PASSWORD=a #b',
  )
  expect([accessOf('b', { ...login, ...parsed }).bucketUrl, parsed.SFTP_PASSWORD]).toEqual([
    'https://b.s3.test',
    'a #b',
  ])
  expect(() => parseCredentials('file', 'S3_DELETE_VERSIONS=yes')).toThrow('true or false')
})

test('SFTP logs in to a server that offers only keyboard-interactive', async () => {
  const key = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'sec1', format: 'pem' })
  const server = new Server({ hostKeys: [key] }, (client) => {
    client.on('authentication', (context) => {
      if (context.method !== 'keyboard-interactive') context.reject(['keyboard-interactive'])
      else
        context.prompt([{ prompt: 'Password:', echo: false }], ([answer]) =>
          answer === 'hush' ? context.accept() : context.reject(),
        )
    })
    client.on('session', (accept) => accept().on('sftp', (start) => start())).on('error', () => {})
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const hostKey = (utils.parseKey(key) as ParsedKey).getPublicSSH().toString('base64')
  const open = (password: string) =>
    sftpAt(
      { kind: 'sftp', text: '', user: 'ann', host: '127.0.0.1', port, path: '.' },
      { SFTP_HOST_KEY: hostKey, SFTP_PASSWORD: password },
    )
  try {
    const destination = await open('hush')
    destination.close!()
    await expect(open('wrong')).rejects.toThrow('authentication failed')
  } finally {
    server.close()
  }
}, 60_000)

const expiry = '<Expiration><Days>30</Days></Expiration>'
const transition = (to: string) => `<Transition><Days>30</Days><StorageClass>${to}</StorageClass></Transition>`

test.each([
  [`<Filter></Filter>${expiry}`, 'deletes'],
  [`<Prefix>sh</Prefix>${expiry}`, 'deletes'],
  [`<Filter><Prefix>shop/skein-fa01457a-volumes/</Prefix></Filter>${expiry}`, 'deletes'],
  [`<Filter><ObjectSizeGreaterThan>1000</ObjectSizeGreaterThan></Filter>${expiry}`, 'deletes'],
  ['<Expiration><Date>2040-01-01T00:00:00Z</Date></Expiration>', 'deletes'],
  [transition('STANDARD_IA') + transition('DEEP_ARCHIVE'), 'archives'],
  [transition('GLACIER_IR'), undefined],
  [`<Filter><Prefix>shop/logs/</Prefix></Filter>${expiry}`, undefined],
  [`<Filter><And><Prefix>shop/</Prefix><Tag><Key>a</Key><Value>b</Value></Tag></And></Filter>${expiry}`, undefined],
  ['<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>', undefined],
  ['<NoncurrentVersionExpiration><NoncurrentDays>3</NoncurrentDays></NoncurrentVersionExpiration>', undefined],
])('the lifecycle rule %s harms backups: %p', (rule, effect) => {
  const configuration = lifecycleOf(`<Prefix>other/</Prefix>${expiry}`, rule)
  expect(harmfulRule(configuration, 'shop/skein-')?.match(/"tidy" (\w+)/)?.[1]).toBe(effect)
  expect(harmfulRule(configuration.replaceAll('Enabled', 'Disabled'), 'shop/skein-')).toBeUndefined()
})

test('without permission to read the lifecycle rules, a stored file reveals its expiry', async () => {
  await using server = serveLifecycleBucket(403)
  const bucket = bucketAt({ kind: 's3', text: '', bucket: 'b', prefix: 'shop/' }, server.credentials)
  await bucket.write('file', content(10))
  server.expiration = 'NotImplemented'
  expect(await bucket.checkExpiry!('file')).toEqual({ isKnown: false })
  server.expiration = 'expiry-date="Sun, 01 Jan 2040 00:00:00 GMT", rule-id="tidy"'
  expect((await bucket.checkExpiry!('file')).problem).toContain('"tidy" deletes')
})
