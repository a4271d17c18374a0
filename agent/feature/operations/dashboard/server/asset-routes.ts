import { extname } from 'node:path'
import { Elysia } from 'elysia'
import { newSecret } from './secrets.ts'

const mediaTypes: Record<string, string> = {
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
}

/** The Content Security Policy: no other hosts, only Skein's own scripts, and no way to turn text into markup. */
function policy(nonce: string): string {
  return [
    "default-src 'none'",
    "script-src 'self'",
    // Editor and terminal write style sheets of their own.
    `style-src 'self' 'nonce-${nonce}'`,
    "img-src 'self' data:",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; ')
}

function documentText(names: string[], nonce: string): string {
  const asset = (prefix: string) => `/assets/${names.find((name) => name.startsWith(`${prefix}-`))}`
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Skein</title>
<link rel="icon" href="${asset('icon')}">
<link rel="stylesheet" href="${asset('page')}" nonce="${nonce}">
<script type="module" src="${asset('main')}"></script>
<body></body>
</html>
`
}

/**
 * Serves the dashboard's files without authentication: they contain no cluster data. `files` are compressed with gzip.
 */
export function assetRoutes(files: Record<string, Blob>) {
  return new Elysia()
    .get('/', ({ set }) => {
      const nonce = newSecret()
      set.headers['content-security-policy'] = policy(nonce)
      set.headers['content-type'] = 'text/html; charset=utf-8'
      return documentText(Object.keys(files), nonce)
    })
    .get('/assets/:name', async ({ params: { name }, request, set, status }) => {
      if (!Object.hasOwn(files, name)) return status(404, 'no such file')
      const compressed = await files[name]!.bytes()
      set.headers['cache-control'] = 'max-age=31536000, immutable'
      const headers = { 'content-type': mediaTypes[extname(name)]!, vary: 'accept-encoding' }
      return request.headers.get('accept-encoding')?.includes('gzip')
        ? new Response(compressed, { headers: { ...headers, 'content-encoding': 'gzip' } })
        : new Response(Bun.gunzipSync(compressed), { headers })
    })
}
