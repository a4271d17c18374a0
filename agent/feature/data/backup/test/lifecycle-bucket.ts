import type { Credentials } from '../destination/credentials.ts'

export const lifecycleOf = (...rules: string[]): string =>
  `<LifecycleConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${rules
    .map((rule) => `<Rule><ID>tidy</ID><Status>Enabled</Status>${rule}</Rule>`)
    .join('')}</LifecycleConfiguration>`

export const expiresAll = lifecycleOf('<Filter/><Expiration><Days>30</Days></Expiration>')

/** A bucket with lifecycle rules, which the S3 server of test/outside lacks. A number is the status of an error. */
export function serveLifecycleBucket(lifecycle: string | number) {
  const files = new Map<string, ArrayBuffer>()
  const server = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    async fetch(request): Promise<Response> {
      const { pathname, searchParams } = new URL(request.url)
      const key = pathname.split('/').slice(2).join('/')
      const { lifecycle, expiration } = bucket
      if (searchParams.has('lifecycle'))
        return typeof lifecycle === 'number' ? new Response('', { status: lifecycle }) : new Response(lifecycle)
      if (request.method === 'PUT') files.set(key, await request.arrayBuffer())
      const headers = new Headers(expiration ? { 'x-amz-expiration': expiration } : {})
      if (key !== '') return new Response(files.get(key), { status: files.has(key) ? 200 : 404, headers })
      const contents = [...files].map(
        ([name, { byteLength }]) => `<Contents><Key>${name}</Key><Size>${byteLength}</Size></Contents>`,
      )
      return new Response(`<ListBucketResult>${contents.join('')}</ListBucketResult>`)
    },
  })
  const login = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'hush' }
  const credentials = { ...login, AWS_ENDPOINT_URL: server.url.href } satisfies Credentials
  const bucket = { lifecycle, expiration: '', files, credentials }
  return Object.assign(bucket, { [Symbol.asyncDispose]: () => server.stop(true) })
}
